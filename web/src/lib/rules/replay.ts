// Replays an alert on stored samples. It follows the node's lifecycle of alerts (`alerts/lifecycle`).
import type { Period } from '#lib/metrics/api.ts';
import type { Grid } from '#lib/metrics/load.ts';

/** A rule's `for`, `keep_firing_for` and `flap_window`, in milliseconds. */
export interface Timing {
  pending: number;
  keepFiring: number;
  flapWindow: number;
}

/** A time in which an alert fires. It has no end if it lasts beyond the replay. */
export interface Firing {
  from: number;
  to?: number;
}

/** A day of a rule that runs every minute fits, with room for its `for`. */
const STEPS_MAX = 2000;

/** The times at which a rule reads its samples, or every nth of them if they are too many. */
export function evaluationGrid({ from, to }: Period, interval: number, offset: number): Grid {
  const step = interval * Math.max(1, Math.ceil((to - from) / interval / STEPS_MAX));
  const align = (time: number) => Math.floor(time / step) * step - offset;
  return { from: align(from), to: align(to), step };
}

/** When one series would have fired. `holdsAt` has the times of the grid at which it met the condition. */
export function replay(holdsAt: ReadonlySet<number>, grid: Grid, timing: Timing): Firing[] {
  const firings: Firing[] = [];
  let holdingSince: number | undefined;
  let clearSince: number | undefined;
  let relapsedAt: number | undefined;

  for (let time = grid.from; time <= grid.to; time += grid.step) {
    const last = firings.at(-1);
    const open = last?.to === undefined ? last : undefined;
    if (!holdsAt.has(time)) {
      holdingSince = undefined;
      clearSince ??= time;
      const wait = relapsedAt === undefined ? timing.keepFiring : Math.max(timing.keepFiring, timing.flapWindow);
      if (open && time >= clearSince + wait) open.to = time;
      continue;
    }
    holdingSince ??= time;
    if (open) {
      if (clearSince !== undefined) relapsedAt = time;
      if (relapsedAt !== undefined && time >= relapsedAt + timing.flapWindow) relapsedAt = undefined;
    } else if (time >= holdingSince + timing.pending) {
      const isRelapse = last?.to !== undefined && holdingSince < last.to + timing.flapWindow;
      relapsedAt = isRelapse ? time : undefined;
      firings.push({ from: time });
    }
    clearSince = undefined;
  }
  return firings;
}

/** The periods in which at least one series fires. */
export function mergeFirings(firings: Firing[], end: number): Period[] {
  const merged: Period[] = [];
  for (const { from, to = end } of firings.toSorted((a, b) => a.from - b.from)) {
    const last = merged.at(-1);
    if (last && from <= last.to) last.to = Math.max(last.to, to);
    else merged.push({ from, to });
  }
  return merged;
}
