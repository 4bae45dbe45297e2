// The incidents that are about a service or a host.
import { api, toApiError } from '#lib/api/index.ts';
import type { Asset } from '#lib/assets/api.ts';
import { getIncident, listIncidents, UNRESOLVED, type Incident } from '#lib/incidents/api.ts';
import type { Period } from '#lib/metrics/api.ts';
import { cellOf, storedNames } from '#lib/search/common.ts';
import { eventPath } from '#lib/search/query.ts';
import type { Row } from '#lib/search/row.ts';
import type { EntityKind } from './paths';
import type { Subject } from './profile';
import { hostOf, withoutNamespace } from './targets';

const SEARCHED_MAX = 1000;
/** Each costs two requests, once. */
const INSPECTED_MAX = 40;

const serviceByIncident = new Map<string, string>();

/** A sum drops the labels of its series, but the rule still selects them. */
function selectedLabels(expression: string): Record<string, string> {
  const matchers = [...expression.matchAll(/(\w+)\s*=\s*"([^"\\]*)"/g)];
  return Object.fromEntries(matchers.map(([, label, value]) => [label, value]));
}

export function concerns(
  { kind, name }: Subject,
  { labels: own, alert, assets = [], hosts = [] }: Incident,
  asset?: Asset,
): boolean {
  const labels = { ...selectedLabels(alert?.expr ?? ''), ...own };
  const inMetrics =
    kind === 'host'
      ? [hostOf(labels), labels.node, ...hosts]
      : [labels.job, withoutNamespace(labels.job ?? ''), labels.server];
  const named = [...storedNames(kind).map((label) => labels[label]), ...inMetrics];
  return named.includes(name) || assets.some((each) => each.kind === kind && each.name === (asset?.name ?? name));
}

/** An incident names its hosts, but its service only if its rule groups by it. */
async function withService(incident: Incident, signal: AbortSignal): Promise<Incident> {
  if (!serviceByIncident.has(incident.id)) {
    try {
      const [first] = (await getIncident(incident.id, signal)).evidence;
      const event = first ? await api.get<Row>(eventPath(first), { signal }) : {};
      serviceByIncident.set(incident.id, cellOf(event, 'service').text);
    } catch (error) {
      // The event has expired.
      if (toApiError(error).status !== 404) throw error;
      serviceByIncident.set(incident.id, '');
    }
  }
  return { ...incident, labels: { ...incident.labels, service: serviceByIncident.get(incident.id) ?? '' } };
}

/** All that are unresolved, and then those that were resolved but reach into the period. */
export async function fetchCandidates(kind: EntityKind, period: Period, signal: AbortSignal) {
  const [unresolved, changed] = await Promise.all([
    listIncidents({ state: UNRESOLVED, limit: SEARCHED_MAX }, signal),
    listIncidents({ since: new Date(period.from).toJSON(), limit: SEARCHED_MAX }, signal),
  ]);
  const known = new Set(unresolved.incidents.map(({ id }) => id));
  const resolved = changed.incidents.filter(({ id, from }) => !known.has(id) && Date.parse(from) <= period.to);
  const incidents = [...unresolved.incidents, ...resolved];
  let isPartial = unresolved.more || changed.more;
  if (kind === 'host') return { incidents, isPartial };

  if (serviceByIncident.size > SEARCHED_MAX) serviceByIncident.clear();
  const unattributed = incidents.filter(({ labels, alert }) => !labels.service && !alert);
  isPartial ||= unattributed.length > INSPECTED_MAX;
  // One at a time, so that the charts are not kept waiting.
  for (const incident of unattributed.slice(0, INSPECTED_MAX)) {
    signal.throwIfAborted();
    try {
      incidents[incidents.indexOf(incident)] = await withService(incident, signal);
    } catch {
      isPartial = true;
    }
  }
  return { incidents, isPartial };
}
