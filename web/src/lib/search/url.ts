// The state of the search page as URL parameters, and the time range arithmetic that changes it.
import type { ReadonlyURL } from '$app/state';
import { href, pagePath, paramsOf, type Params } from '#lib/nav.ts';
import { resolveRange, type TimeRange } from '#lib/time-range.ts';
import { copyText, toast } from '#lib/ui/index.ts';

export const CLASSES = ['logs', 'audit', 'findings', 'traces'];
export const AROUND_MAX = 1000;
export const CLOSED_EVENT = { event: null, tab: null, pane: null, around: null, same: null, sources: null };
export type PanelTab = 'fields' | 'context' | 'json';

export function readUrl(url: ReadonlyURL) {
  const searchParams = paramsOf(url);
  const get = (name: string) => searchParams.get(name) ?? '';
  const to = get('to') || 'now';
  const columns = searchParams.getAll('col');
  return {
    q: get('q'),
    from: get('from') || '-1h',
    to,
    class: get('class') || 'logs',
    archive: get('archive') === 'true',
    live: get('live') === 'true' && to === 'now',
    /** Undefined until the user chooses columns. */
    columns: columns.length ? [...new Set(columns)] : undefined,
    lines: get('view') === 'lines',
    chart: get('chart') || undefined,
    unit: get('unit') || undefined,
    patterns: get('patterns') === 'true',
    histogramTable: get('histogram') === 'table',
    event: get('event'),
    tab: (['context', 'json'] as const).find((tab) => tab === get('tab')) ?? ('fields' as PanelTab),
    /** How many surrounding events are shown on each side. */
    around: Math.min(Math.max(Math.trunc(Number(get('around'))) || 25, 1), AROUND_MAX),
    /** The fields that they share with the event. Undefined for all fields of its stream. */
    same: searchParams.has('same') || get('sources') === 'all' ? searchParams.getAll('same') : undefined,
    byArrival: get('sources') === 'arrival',
    maximised: get('pane') === 'full' || get('tab') === 'context',
  };
}

export type SearchUrl = ReturnType<typeof readUrl>;

/** An empty list would mean the default columns; the time is always shown, so it stands for "no others". */
export const columnParams = (columns: string[]): Params => ({ col: columns.length ? columns : '_time' });

export function absoluteRange(from: number, to: number): TimeRange {
  const iso = (time: number) => new Date(time).toISOString().replace('.000', '');
  return { from: iso(from), to: iso(to) };
}

export const HALF_HOUR_MS = 30 * 60_000;

export const hourAround = (time: number) => absoluteRange(time - HALF_HOUR_MS, time + HALF_HOUR_MS);

/** The range that a relative one meant at `answeredAt`. That time is in whole seconds, so the end is rounded up. */
export function pinRange(range: TimeRange, answeredAt: number): TimeRange {
  const resolved = resolveRange(range, answeredAt);
  return resolved ? absoluteRange(resolved.from, resolved.to + (range.to === 'now' ? 1000 : 0)) : range;
}

/** Moves the start and the end by multiples of the range's length, but not into the future. */
export function moveRange(range: TimeRange, start: number, end: number, now = Date.now()): TimeRange {
  const resolved = resolveRange(range, now);
  if (!resolved) return range;
  const length = resolved.to - resolved.from;
  const to = Math.min(resolved.to + end * length, Math.max(now, resolved.to));
  return absoluteRange(Math.max(0, to - length * (1 + end - start)), to);
}

/** Copies the address of this page with some parameters changed. */
export function copyLink(params: Params): void {
  const link = location.origin + href(pagePath(location), params);
  copyText(link).then(() => toast('Link copied'), toast.error);
}
