// Finds out which data a service or a host has in a period. Its page shows only what there is.
import type { Labels, Period } from '#lib/metrics/api.ts';
import { escapeRegex, quote } from '#lib/metrics/promql.ts';
import type { Envelope } from '#lib/search/query.ts';
import { equals } from '#lib/search/vql.ts';
import { countBy, fetchTargets, fetchValuesOf, mergeEntities, type Entity } from './api';
import type { EntityKind } from './paths';
import { hostOf, withoutNamespace } from './targets';

export interface Subject {
  kind: EntityKind;
  name: string;
}

export interface Profile extends Subject {
  hasLogs: boolean;
  hasSpans: boolean;
  hasFailedSpans: boolean;
  /** The kinds of a service's spans, as the metrics that are computed from them name them. */
  spanKinds: string[];
  /** The names of its metrics, and the PromQL matchers that select them. */
  metrics: string[];
  matchers: string;
  /** The labels under which the host input or node_exporter reports a host. */
  machine?: Labels;
  /** The hosts of a service, or the services of a host. */
  related: Entity[];
  answers: Envelope[];
}

export const otherKind = (kind: EntityKind): EntityKind => (kind === 'host' ? 'service' : 'host');

/** The VQL filter for its logs and spans. */
export const filterOf = ({ kind, name }: Subject) => equals(kind, name);

function isOwn({ kind, name }: Subject, target: Labels): boolean {
  const { job = '' } = target;
  return kind === 'host' ? hostOf(target) === name : job === name || withoutNamespace(job) === name;
}

function matchersOf({ kind, name }: Subject, targets: Labels[]): string {
  if (kind === 'service') return `job=~${quote(`([^/]*/)?${escapeRegex(name)}`)}`;
  const instances = targets.filter(({ instance }) => instance);
  if (instances.length === 0) return `instance=~${quote(`${escapeRegex(name)}(:[0-9]+)?`)}`;
  const anyOf = (label: string) => {
    const values = new Set(instances.map((target) => escapeRegex(target[label] ?? '')));
    return `${label}=~${quote([...values].join('|'))}`;
  };
  return `${anyOf('instance')}, ${anyOf('vigil_node')}`;
}

export async function loadProfile(subject: Subject, period: Period, signal: AbortSignal): Promise<Profile> {
  const other = otherKind(subject.kind);
  const [logs, spans, targets] = await Promise.all([
    countBy(other, 'logs', filterOf(subject), period, signal),
    countBy(other, 'traces', filterOf(subject), period, signal),
    fetchTargets(period, signal),
  ]);
  const ownTargets = targets.items.filter((target) => isOwn(subject, target));
  const matchers = matchersOf(subject, ownTargets);
  const hasSpans = spans.items.length > 0;
  const calls = `traces_spanmetrics_calls_total{service=${quote(subject.name)}}`;
  const [metrics, spanKinds] = await Promise.all([
    fetchValuesOf('__name__', `{${matchers}}`, period, signal),
    hasSpans && subject.kind === 'service' ? fetchValuesOf('span_kind', calls, period, signal) : undefined,
  ]);
  const relatedNames = ownTargets.map((target) => (other === 'host' ? hostOf(target) : (target.job ?? '')));
  const machine = ownTargets.find(({ __name__ }) => __name__ === 'node_boot_time_seconds');
  return {
    ...subject,
    hasLogs: logs.items.length > 0,
    hasSpans,
    hasFailedSpans: spans.items.some((each) => each.spans?.errors),
    spanKinds: spanKinds?.items ?? [],
    metrics: metrics.items,
    matchers,
    machine: subject.kind === 'host' ? machine : undefined,
    related: mergeEntities(other, [...logs.items, ...spans.items], relatedNames),
    answers: [logs, spans, targets, metrics, spanKinds].flatMap((found) => found?.answers ?? []),
  };
}
