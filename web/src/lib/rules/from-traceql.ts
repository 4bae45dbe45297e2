// Rules do not run TraceQL, so the latency of a trace search is restated with the metrics that nodes derive from spans.
import { quote, writeSelector } from '#lib/metrics/promql.ts';

const LABELS = new Map([
  ['resource.service.name', 'service'],
  ['.service.name', 'service'],
  ['name', 'span_name'],
  ['status', 'status_code'],
  ['kind', 'span_kind'],
]);

const STRING = String.raw`"(?:[^"\\]|\\.)*"`;
/** One pair of braces whose conditions must all hold. */
const CONJUNCTION = new RegExp(String.raw`^\{((?:${STRING}|[^"{}()|/\x60])*)\}$`);
const CONDITIONS = new RegExp(`(?:${STRING}|[^"&])+`, 'g');
const COMPARISON = new RegExp(String.raw`^(?:span:)?([\w.]+)\s*(=~|!~|!=|=)\s*(${STRING}|\w+)$`);

function matcherOf(condition: string): string | undefined {
  const [, attribute, operator, value] = COMPARISON.exec(condition) ?? [];
  const label = LABELS.get(attribute);
  if (!label) return undefined;
  // `status = error` is `status_code="STATUS_CODE_ERROR"`.
  if (attribute === 'status' || attribute === 'kind')
    return label + operator + quote(`${label}_${value}`.toUpperCase());
  return value.startsWith('"') ? label + operator + value : undefined;
}

/** `dropped` has the conditions that the metrics have no label for. */
export function promqlOfTraceql(traceql: string): { query: string; dropped: string[] } {
  const search = traceql.trim();
  const inside = CONJUNCTION.exec(search)?.[1];
  const parts = inside === undefined ? [search] : (inside.match(CONDITIONS) ?? []);
  const conditions = parts.map((part) => part.trim()).filter(Boolean);
  const matchers = conditions.flatMap((condition) => matcherOf(condition) ?? []);
  const selector = writeSelector('traces_spanmetrics_latency_bucket', matchers);
  return {
    query: `histogram_quantile(0.95, sum by (le, service) (rate(${selector}[5m])))`,
    dropped: conditions.filter((condition) => !matcherOf(condition)),
  };
}
