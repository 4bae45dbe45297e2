// Loads the parts of the home page that the user may see, and says what each has found.
import { api } from '#lib/api/index.ts';
import { resource, type Resource } from '#lib/api/resource.svelte.ts';
import type * as Api from '#lib/api/types.ts';
import { listChecks } from '#lib/checks/api.ts';
import { answers, watchFleet } from '#lib/fleet/fleet.ts';
import { listIncidents } from '#lib/incidents/api.ts';
import { listSchedules } from '#lib/schedules/api.ts';
import { runQuery } from '#lib/search/query.ts';
import { session } from '#lib/session.svelte.ts';
import { appearance, isUnreachable } from '#lib/sites/peers.ts';
import type { Finding } from './verdict';

export const REFRESH_MS = 15_000;

export interface Sites {
  /** Those whose events a search lacks, which every reader may know. */
  missing: Api.Missing[];
  /** Only for operators. */
  members: Api.PeerStatus[] | undefined;
}

async function loadSites(signal: AbortSignal): Promise<Sites> {
  const [{ missing }, listed] = await Promise.all([
    runQuery({ q: '* | fields _time', from: '-15m', limit: 1 }, signal),
    session.can('operate') ? api.get<Api.Peers>('/v1/peers', { signal }) : undefined,
  ]);
  return { missing, members: listed?.peers.filter(({ state }) => state !== 'pending' && state !== 'removed') };
}

/** A part that the user may not see is undefined. Call during component initialization. */
export function watchOverview() {
  const everyMs = REFRESH_MS;
  const loadIncidents = (signal: AbortSignal) => listIncidents({ state: ['open', 'acknowledged'] }, signal);
  const loadChecks = (signal: AbortSignal) => listChecks(1, undefined, signal);
  const readsDocuments = session.can('readAll');
  return {
    incidents: resource(loadIncidents, { live: ['incidents'], everyMs }),
    sites: resource(loadSites, { live: ['peers'], everyMs }),
    checks: readsDocuments ? resource(loadChecks, { live: ['documents'], everyMs }) : undefined,
    schedules: readsDocuments ? resource(listSchedules, { live: ['documents'], everyMs }) : undefined,
    fleet: session.can('operateAll') ? watchFleet() : undefined,
  };
}

export type Overview = ReturnType<typeof watchOverview>;

export const troubledChecks = ({ checks }: Api.CheckList) =>
  checks.filter(({ state }) => !['up', 'paused', 'pending'].includes(state));

/** Leaves out the nodes that do not answer, which are counted among the sites. */
export const nodeProblems = ({ nodes }: Api.FleetStatus) =>
  nodes
    .filter(({ health }) => answers(health))
    .flatMap(({ name, problems }) => problems.map((problem) => ({ node: name, ...problem })));

export const silentNodes = ({ nodes }: Api.FleetStatus) => nodes.filter(({ health }) => !answers(health));

export const laggingMembers = ({ members = [] }: Sites) =>
  members.filter((member) => isUnreachable(member) || appearance(member).mark === 'behind');

/** Why a page to this schedule may reach nobody. */
export function scheduleProblem({ error, on_call, expect_gaps, unreachable }: Api.ScheduleStatus): string | undefined {
  if (error) return 'The schedule cannot be used';
  if (on_call.length === 0 && !expect_gaps) return 'The schedule has a gap';
  return unreachable?.length ? 'In some shifts nobody can be paged' : undefined;
}

function findingOf<T>(part: Resource<T> | undefined, judge: (data: T) => Finding): Finding[] {
  if (!part) return [];
  const found = part.data === undefined ? undefined : judge(part.data);
  return [{ problems: found?.problems, isIncomplete: Boolean(part.error || found?.isIncomplete) }];
}

export const findingsOf = ({ incidents, checks, fleet, schedules, sites }: Overview): Finding[] => [
  ...findingOf(incidents, (data) => ({ problems: data.incidents.length, isIncomplete: data.more })),
  ...findingOf(checks, (data) => ({ problems: troubledChecks(data).length, isIncomplete: data.warnings.length > 0 })),
  ...findingOf(fleet, (data) => ({ problems: nodeProblems(data).length, isIncomplete: silentNodes(data).length > 0 })),
  ...findingOf(schedules, (data) => ({ problems: data.filter(scheduleProblem).length, isIncomplete: false })),
  ...findingOf(sites, (data) => ({
    problems: laggingMembers(data).filter(isUnreachable).length,
    isIncomplete: data.missing.length > 0,
  })),
];
