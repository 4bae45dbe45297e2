// The state of the fleet as the API reports it, and how it is presented.
import { api } from '#lib/api/index.ts';
import { resource, type Resource } from '#lib/api/resource.svelte.ts';
import type * as Api from '#lib/api/types.ts';
import type { Tone } from '#lib/ui/index.ts';

export const FLEET_PAGE = '/settings/fleet';

const POLL_MS = { rollingOut: 3000, idle: 30_000 };

/** A rollout that only waits for sites that are away can stay so for weeks. */
const isRollingOut = ({ rollouts, nodes }: Api.FleetStatus) =>
  rollouts.some(({ state }) => state === 'trying') ||
  nodes.some(({ health, settings }) => answers(health) && settings.some(({ state }) => state === 'behind'));

export const answers = (health: string) => health !== 'unreachable' && health !== 'unknown';

/** Each request asks every member, so it is frequent only during a rollout. Call during component initialization. */
export function watchFleet(reloadOn?: () => unknown): Resource<Api.FleetStatus> {
  function load(signal: AbortSignal) {
    reloadOn?.();
    return api.get<Api.FleetStatus>('/v1/fleet', { signal });
  }
  const fleet: Resource<Api.FleetStatus> = resource(load, {
    live: ['documents'],
    get everyMs() {
      return fleet.data && isRollingOut(fleet.data) ? POLL_MS.rollingOut : POLL_MS.idle;
    },
  });
  return fleet;
}

type Appearance = { label: string; tone: Tone };

/** A state of a later release is shown by its name. */
const appearanceIn =
  (known: Record<string, Appearance>) =>
  (state: string): Appearance =>
    known[state] ?? { label: state, tone: 'neutral' };

export const healthAppearance = appearanceIn({
  ok: { label: 'Healthy', tone: 'good' },
  warning: { label: 'Warning', tone: 'warn' },
  failed: { label: 'Failing', tone: 'bad' },
  unreachable: { label: 'Unreachable', tone: 'bad' },
  unknown: { label: 'Unknown', tone: 'neutral' },
});

export const rolloutAppearance = appearanceIn({
  no_nodes: { label: 'Matches no node', tone: 'warn' },
  trying: { label: 'Trying on a first node', tone: 'info' },
  spreading: { label: 'Spreading', tone: 'info' },
  active: { label: 'Rolled out', tone: 'good' },
  partial: { label: 'Failed on some nodes', tone: 'bad' },
  rolled_back: { label: 'Rolled back', tone: 'bad' },
});

export const fileAppearance = appearanceIn({
  present: { label: 'In effect', tone: 'good' },
  missing: { label: 'Waiting for the change', tone: 'neutral' },
  no_file: { label: 'Waiting for this new file', tone: 'neutral' },
  refused: { label: 'Cannot use the changed file; “vigil status” on that node says why', tone: 'bad' },
  overridden: { label: 'Set by a flag or variable; change that, and restart the node', tone: 'warn' },
  needs_restart: { label: 'Changed; now restart the node', tone: 'warn' },
  unreachable: { label: 'Unreachable', tone: 'warn' },
  older: { label: 'Runs an older release; upgrade it first', tone: 'warn' },
  unknown: { label: 'Only a full member can ask it', tone: 'neutral' },
});

export const changeRollout = (id: string, verb: 'rollback' | 'retry') =>
  api.post<Api.FleetChange>(`/v1/fleet/settings/${encodeURIComponent(id)}/${verb}`);

/** A version that has passed its trial needs no other: the nodes on which it fails keep trying by themselves. */
export const hasFailedTrial = ({ state, in_force, version }: Api.FleetRollout) =>
  state === 'rolled_back' || (state === 'partial' && in_force !== version);
