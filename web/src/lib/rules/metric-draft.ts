// The values of the form for an alert on metrics, and the rule that they make.
import { UNIT_NAMES, type Unit } from '#lib/dashboards/units.ts';
import { toYaml } from '#lib/forms/draft.ts';
import { significantTokens, tokenize } from '#lib/metrics/lexer.ts';
import { guessUnit, selectorsOf, splitThreshold } from '#lib/metrics/promql.ts';
import { expand } from '#lib/metrics/template.ts';
import { idOf } from './draft';
import { parseThreshold, writeThreshold } from './threshold';

export type MetricDraft = {
  title: string;
  query: string;
  /** Empty if the query is the whole condition. */
  operator: string;
  threshold: string;
  /** The rule's `for`. */
  pending: string;
  /** The label `severity`. */
  level: string;
  /** A template. */
  summary: string;
  /** The unit that a chart or the stored message gives the query, which is better than a guess. */
  known?: { query: string; unit: Unit };
};

export const COMPARISONS: Record<string, { label: string; holds: (value: number, threshold: number) => boolean }> = {
  '>': { label: 'more than', holds: (value, threshold) => value > threshold },
  '>=': { label: 'at least', holds: (value, threshold) => value >= threshold },
  '<': { label: 'less than', holds: (value, threshold) => value < threshold },
  '<=': { label: 'at most', holds: (value, threshold) => value <= threshold },
  '==': { label: 'equal to', holds: (value, threshold) => value === threshold },
  '!=': { label: 'different from', holds: (value, threshold) => value !== threshold },
};

const WINDOW_MS = 300_000;

/** Other matchers and ranges leave the unit as it is. */
const shapeOf = (query: string) => query.replace(/\{.*?\}|\[.*?\]|\s/g, '');

export const unitOfDraft = ({ query, known }: MetricDraft) =>
  known && shapeOf(known.query) === shapeOf(query) ? known.unit : guessUnit(query);

export const thresholdOf = (draft: MetricDraft) => parseThreshold(draft.threshold, unitOfDraft(draft));

/** A rule has no chart, so durations that follow the chart, such as `$__rate_interval`, become five minutes. */
export function withFixedWindows(query: string): string {
  const fixed = (variable: string) =>
    expand(variable, { from: 0, to: WINDOW_MS, bindings: [] }, { step: WINDOW_MS, sampleInterval: 0 }).text;
  const parts = tokenize(query).map(({ text }) => (text.startsWith('$') ? fixed(text).replace('300s', '5m') : text));
  return parts.join('');
}

type Condition = Pick<MetricDraft, 'query' | 'operator' | 'threshold' | 'known'>;

/** The inverse of `expressionOf`. */
export function splitCondition(expr: string, unit: Unit | undefined): Condition {
  const { expression, threshold } = splitThreshold(expr);
  const rest = tokenize(expr.trim().slice(expression.length));
  // A comment after the comparison would have no place in the form.
  if (threshold === undefined || rest.some(({ kind }) => kind === 'comment')) {
    const query = expr.trim();
    return { query, operator: '', threshold: '', known: unit && { query, unit } };
  }
  const operator = rest.find(({ kind }) => kind === 'operator')?.text ?? '';
  return {
    query: expression,
    operator,
    threshold: writeThreshold(threshold, unit ?? guessUnit(expression)),
    known: unit && { query: expression, unit },
  };
}

/** Without a valid threshold, the expression is unfinished, so that it cannot be saved. */
export function expressionOf(draft: MetricDraft): string {
  let query = withFixedWindows(draft.query.trim());
  if (!draft.operator) return query;
  if (tokenize(query).at(-1)?.kind === 'comment') query += '\n';
  const bindsLoosely = significantTokens(query).some(
    ({ depth, text }) => depth === 0 && /^(?:[<>]=?|[=!]=|and|or|unless)$/i.test(text),
  );
  return `${bindsLoosely ? `(${query})` : query} ${draft.operator} ${thresholdOf(draft) ?? ''}`;
}

function valueTemplate(unit: Unit): string {
  const templates: Partial<Record<Unit, string>> = {
    none: '{{ $value | humanize }}',
    ratio: '{{ $value | humanizePercentage }}',
    seconds: '{{ $value | humanizeDuration }}',
    bytes: '{{ $value | humanize1024 }}B',
    'bytes/s': '{{ $value | humanize1024 }}B/s',
    '1/s': '{{ $value | printf "%.4g" }} per second',
  };
  return templates[unit] ?? `{{ $value | printf "%.4g" }} ${unit}`;
}

/** A rule has no key for a unit, but the way in which its message prints the value tells it. */
export const unitOfMessage = (message: string) =>
  UNIT_NAMES.findLast((unit) => unit !== 'none' && message.includes(valueTemplate(unit)));

/** Proposes an alert for the query of a chart. */
export function metricDraftOf(chartQuery: string, title?: string, unit?: Unit): MetricDraft {
  const { query, operator, threshold, known } = splitCondition(withFixedWindows(chartQuery), unit);
  const selectors = selectorsOf(query);
  const metric = selectors.at(0)?.metric ?? '';
  const isBadWhenLow = selectors.length === 1 && /avail|free|success$|^up$/i.test(metric);
  return {
    title: title || metric,
    query,
    operator: operator || (isBadWhenLow ? '<' : '>'),
    threshold,
    pending: '5m',
    level: 'medium',
    summary: '',
    known,
  };
}

export const metricFileId = (title: string) => `metrics.${idOf(title)}`.slice(0, 64);

/** A new rule file with this one alert. */
export function toMetricYaml(draft: MetricDraft): string {
  const title = draft.title.trim();
  const rule = {
    alert: title,
    expr: expressionOf(draft),
    for: draft.pending,
    labels: { severity: draft.level },
    annotations: { summary: draft.summary || `The value is ${valueTemplate(unitOfDraft(draft))}.` },
  };
  return toYaml({ id: metricFileId(title), groups: [{ name: title, rules: [rule] }] });
}

const SEVERITY_LABELS = {
  critical: ['critical', 'page', 'fatal', 'emergency'],
  high: ['high', 'error', 'major'],
  low: ['low', 'minor'],
  informational: ['info', 'informational', 'none'],
};

/** What routes see for the label `severity` of a metric rule. */
export const routedSeverity = (label: string) =>
  Object.entries(SEVERITY_LABELS).find(([, labels]) => labels.includes(label.toLowerCase()))?.[0] ?? 'medium';
