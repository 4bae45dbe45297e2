// What the graph of a metric incident shows: which period, and which series.
import type { ReadonlyURL } from '$app/state';
import type { Labels, Period } from '#lib/metrics/api.ts';
import { significantTokens } from '#lib/metrics/lexer.ts';
import { splitThreshold } from '#lib/metrics/promql.ts';
import { resolveRange } from '#lib/time-range.ts';
import type { Incident } from './api';

export type Alert = NonNullable<Incident['alert']>;

type Times = Pick<Incident, 'from' | 'changed' | 'state'>;

const MARGIN_MIN = 30 * 60_000;

/** The time in which the alert was active. An incident's `to` is only its last report, which may be minutes earlier. */
export function firingPeriod({ from, changed, state }: Times, now: number): Period {
  const isOver = state === 'resolved' || state === 'historical';
  return { from: Date.parse(from), to: isOver ? Date.parse(changed) : now };
}

/** The firing period with enough around it to show what is normal. */
export function surroundings(firing: Period, now: number): Period {
  const margin = Math.max(MARGIN_MIN, (firing.to - firing.from) / 2);
  return { from: firing.from - margin, to: Math.min(now, firing.to + margin) };
}

/** The period that the user has zoomed in on. */
export function zoomedPeriod(url: ReadonlyURL): Period | undefined {
  const [from, to] = ['from', 'to'].map((name) => url.searchParams.get(name));
  const range = from && to ? resolveRange({ from, to }) : undefined;
  return range && range.from < range.to ? range : undefined;
}

/** What to draw for an alert's expression. For an anomaly, the judged series says more than its score. */
export function graphed(expr: string): ReturnType<typeof splitThreshold> {
  const split = splitThreshold(expr);
  const [name, ...rest] = significantTokens(split.expression).filter(({ depth }) => depth === 0);
  if (name?.text !== 'anomaly_score' || rest.some(({ text }) => text !== '(' && text !== ')')) return split;
  return { expression: split.expression.slice(name.start).replace('anomaly_score', 'last_over_time') };
}

/** An alert has the labels of its series, apart from the name, and those of its rule. */
export const isSeriesOf = (alert: Pick<Alert, 'labels'>, labels: Labels) =>
  Object.entries(labels).every(([name, value]) => name === '__name__' || alert.labels[name] === value);

/** Annotations come from senders, so only web addresses become links. */
export const isWebAddress = (text: string) => /^https?:\/\/\S+$/.test(text);
