// Finds services and hosts in logs, spans and metrics. Nothing has to be registered.
import { toApiError } from '#lib/api/index.ts';
import { fetchLabelValues, post, type Labels, type Period } from '#lib/metrics/api.ts';
import { envelopeOf } from '#lib/metrics/warnings.ts';
import { runQuery, type Envelope } from '#lib/search/query.ts';
import { text } from '#lib/search/row.ts';
import { absoluteRange } from '#lib/search/url.ts';
import { session } from '#lib/session.svelte.ts';
import type { EntityKind } from './paths';
import { hostOf, withoutNamespace } from './targets';

export interface Counts {
  total: number;
  errors: number;
}

export interface Entity {
  name: string;
  logs?: Counts;
  spans?: Counts;
  hasMetrics?: boolean;
}

/** What one kind of data tells, and how complete that is. */
export interface Found<T> {
  items: T[];
  answers: Envelope[];
}

const ENTITIES_MAX = 5000;
const TARGETS_MAX = 20_000;

export const FAILED = { logs: 'level:>=error', traces: 'status:=error' };
const PERMISSIONS = { logs: 'readLogs', traces: 'readTraces', metrics: 'readMetrics' } as const;

export const readableData = () =>
  (['logs', 'traces', 'metrics'] as const).filter((data) => session.can(PERMISSIONS[data]));

const gap = (problem: string): Envelope => ({
  complete: false,
  missing: [],
  problems: [problem],
  answeredAt: Date.now(),
});

/** If one kind of data fails, the others are still shown, as a partial answer. */
async function readIfAllowed<T>(data: keyof typeof PERMISSIONS, read: () => Promise<Found<T>>): Promise<Found<T>> {
  if (!session.can(PERMISSIONS[data])) return { items: [], answers: [] };
  try {
    return await read();
  } catch (error) {
    return { items: [], answers: [gap(`${data} could not be read: ${toApiError(error).message}`)] };
  }
}

/** Counts the events that pass a filter by their service or host. Those without one have an empty name. */
export function countBy(
  kind: EntityKind,
  data: keyof typeof FAILED,
  filter: string,
  period: Period,
  signal: AbortSignal,
) {
  return readIfAllowed<Entity>(data, async () => {
    const q = `${filter} | stats by (${kind}) count() as total, count() if (${FAILED[data]}) as errors | sort by (total desc)`;
    const range = absoluteRange(period.from, period.to);
    const answer = await runQuery({ q, class: data, ...range, limit: ENTITIES_MAX }, signal);
    const items = answer.rows.map((row) => ({
      name: text(row[kind]),
      [data === 'logs' ? 'logs' : 'spans']: { total: Number(row.total), errors: Number(row.errors) },
    }));
    const cut = answer.cursor ? [gap(`only the ${ENTITIES_MAX} ${kind}s with the most ${data} are listed`)] : [];
    return { items, answers: [answer, ...cut] };
  });
}

/** The series of which every exporter, SDK or host input has one. */
export function fetchTargets(period: Period, signal: AbortSignal) {
  return readIfAllowed('metrics', async () => {
    const selector = '{__name__=~"up|target_info|node_boot_time_seconds"}';
    const form = { 'match[]': selector, start: period.from / 1000, end: period.to / 1000, limit: TARGETS_MAX };
    const { data, warnings = [], answeredAt } = await post<Labels[]>('series', form, signal);
    const cut = data.length >= TARGETS_MAX ? [gap(`only ${TARGETS_MAX} senders of metrics were looked at`)] : [];
    return { items: data, answers: [envelopeOf({ warnings, answeredAt }), ...cut] };
  });
}

export function fetchValuesOf(label: string, selector: string, period: Period, signal: AbortSignal) {
  return readIfAllowed('metrics', async () => {
    const { values, more } = await fetchLabelValues(label, selector, period, signal);
    return {
      items: values,
      answers: more ? [gap(`only ${values.length} values of the label ${label} were read`)] : [],
    };
  });
}

/** One entry for each name, those with the most errors first. */
export function mergeEntities(kind: EntityKind, counted: Entity[], namesInMetrics: string[]): Entity[] {
  const byName = new Map<string, Entity>();
  const add = (entity: Entity) => byName.set(entity.name, { ...byName.get(entity.name), ...entity });
  counted.forEach(add);
  for (const name of namesInMetrics) {
    const isKnownByShortName = kind === 'service' && !byName.has(name) && byName.has(withoutNamespace(name));
    add({ name: isKnownByShortName ? withoutNamespace(name) : name, hasMetrics: true });
  }
  byName.delete('');
  const errors = ({ logs, spans }: Entity) => (logs?.errors ?? 0) + (spans?.errors ?? 0);
  return [...byName.values()].sort((a, b) => errors(b) - errors(a) || a.name.localeCompare(b.name));
}

async function fetchNamesInMetrics(kind: EntityKind, period: Period, signal: AbortSignal): Promise<Found<string>> {
  if (kind === 'service') return fetchValuesOf('job', '', period, signal);
  const { items, answers } = await fetchTargets(period, signal);
  return { items: items.map(hostOf), answers };
}

/** The services or hosts that sent anything in the period, as far as the user may read it. */
export async function listEntities(kind: EntityKind, period: Period, signal: AbortSignal): Promise<Found<Entity>> {
  const [logs, spans, metrics] = await Promise.all([
    countBy(kind, 'logs', '*', period, signal),
    countBy(kind, 'traces', '*', period, signal),
    fetchNamesInMetrics(kind, period, signal),
  ]);
  return {
    items: mergeEntities(kind, [...logs.items, ...spans.items], metrics.items),
    answers: [...logs.answers, ...spans.answers, ...metrics.answers],
  };
}
