// How far the guided path has come. Nothing of it is stored: each step is done when the node's state says so.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { listIncidents } from '#lib/incidents/api.ts';
import { isSeen } from '#lib/packs/detect.ts';
import { USER_EVENTS } from '#lib/packs/filters.ts';
import type { EventRow } from './LatestEvent.svelte';

export const STEPS = {
  data: 'Get data in',
  rule: 'Turn on a rule',
  receiver: 'Choose who is told',
  drill: 'Send a test page',
};
export type StepName = keyof typeof STEPS;

/** The label with which routes are looked up, and with which the drill then takes them. */
export const DRILL_LABEL = 'severity=high';

/** Leaves out the series that rules write by themselves. */
const USER_SERIES = '{__name__=~".+", __name__!~"ALERTS.*|vigil_rule_.*|traces_.*"}';

export interface Arrivals {
  latestEvent: EventRow | undefined;
  hasMetrics: boolean;
  hasTraces: boolean;
}

export interface Routing extends Api.Receivers {
  /** Where an incident with `DRILL_LABEL` goes. */
  destinations: Api.DestinationStatus[];
  /** What would keep this node from delivering. */
  health: Api.RoutingStatus;
}

export interface Progress {
  arrivals: Arrivals;
  rules: Api.RuleStatus[];
  routing: Routing;
  /** The latest one. */
  drill: Api.DrillStatus | undefined;
}

async function loadArrivals(signal: AbortSignal): Promise<Arrivals> {
  const [events, hasMetrics, hasTraces] = await Promise.all([
    api.get<{ rows: EventRow[] }>('/v1/query', { params: { q: USER_EVENTS, limit: 1 }, signal }),
    isSeen({ class: 'metrics', selector: USER_SERIES }, signal),
    isSeen({ class: 'traces', filter: '*' }, signal),
  ]);
  return { latestEvent: events.rows[0], hasMetrics, hasTraces };
}

async function loadRouting(signal: AbortSignal): Promise<Routing> {
  const [{ receivers, channels }, { destinations }, health] = await Promise.all([
    api.get<Api.Receivers>('/v1/receivers', { signal }),
    api.get<Api.Destinations>('/v1/receivers/test', { params: { label: DRILL_LABEL }, signal }),
    api.get<Api.RoutingStatus>('/v1/oncall/routing', { signal }),
  ]);
  const leadsSomewhere = ({ receiver, policy }: Api.DestinationStatus) => policy || receivers.includes(receiver ?? '');
  return { receivers, channels, destinations: destinations.filter(leadsSomewhere), health };
}

/** Whether a destination is a receiver with a problem, such as a secret that this node cannot use. */
export const hasProblem = ({ health }: Routing, { receiver }: Api.DestinationStatus) =>
  health.problems.some(({ kind, id }) => kind === 'receiver' && id === receiver);

async function loadLatestDrill(signal: AbortSignal): Promise<Api.DrillStatus | undefined> {
  const { incidents } = await listIncidents({ label: ['drill="true"', 'alertname="Fire drill"'] }, signal);
  const latest = incidents.toSorted((a, b) => Date.parse(a.from) - Date.parse(b.from)).at(-1);
  return latest && api.get<Api.DrillStatus>(`/v1/oncall/drills/${latest.id}`, { signal });
}

export async function loadProgress(signal: AbortSignal): Promise<Progress> {
  const [arrivals, { rules }, routing, drill] = await Promise.all([
    loadArrivals(signal),
    api.get<Api.RuleList>('/v1/rules', { signal }),
    loadRouting(signal),
    loadLatestDrill(signal),
  ]);
  return { arrivals, rules, routing, drill };
}

/** The steps that are not done, in their order. */
export function stepsLeft({ arrivals, rules, routing, drill }: Progress): StepName[] {
  const left: StepName[] = [];
  if (!arrivals.latestEvent && !arrivals.hasMetrics && !arrivals.hasTraces) left.push('data');
  if (!rules.some(({ state }) => state === 'active')) left.push('rule');
  if (routing.destinations.every((destination) => hasProblem(routing, destination))) left.push('receiver');
  if (!drill?.passed) left.push('drill');
  return left;
}
