// The charts of a service or a host, chosen by the data that it has.
import { hosts } from '#lib/dashboards/hosts.ts';
import type { EventPanel, MetricPanel, Panel } from '#lib/dashboards/schema.ts';
import type { Unit } from '#lib/dashboards/units.ts';
import type { Labels } from '#lib/metrics/api.ts';
import { guessUnit, quote } from '#lib/metrics/promql.ts';
import { FIGURES, firstRecipe, queryOf, type Catalog } from '#lib/metrics/recipe.ts';
import { expand } from '#lib/metrics/template.ts';
import { FAILED } from './api';
import { filterOf, type Profile } from './profile';

const METRICS_MAX = 6;
const MACHINE_CHARTS = ['CPU by mode', 'Memory by use', 'File systems used', 'Network traffic'];
/** These describe the sender or the scrape, or are a part of a histogram. */
const NOT_WORTH_A_CHART = /^(?:scrape|promhttp)_|_(?:info|sum|created|start_time_seconds)$/;
const MOST_TELLING = [
  /request|error|fail/,
  /^up$|^process_(?:cpu|resident_memory)/,
  /^(?!go_|process_|python_|jvm_)/,
  /^/,
];

/** `queries` are by their legend. */
function chart(title: string, unit: Unit, queries: Record<string, string>): MetricPanel {
  const list = Object.entries(queries).map(([legend, query]) => ({ query, legend }));
  return { title, type: 'line', class: 'metrics', width: 6, unit, queries: list };
}

function events(title: string, type: EventPanel['type'], data: EventPanel['class'], query: string): EventPanel {
  return { title, type, class: data, width: 6, query };
}

/** From the metrics of spans, which allow for sampling and can be alerted on. Alerts need the label `service`. */
function requestCharts({ name, spanKinds }: Profile): Panel[] {
  const incoming = spanKinds.filter((kind) => /SERVER|CONSUMER/.test(kind));
  const isCalled = incoming.length > 0;
  const own = `service=${quote(name)}${isCalled ? `, span_kind=~${quote(incoming.join('|'))}` : ''}`;
  const rate = (metric: string, matchers = own) => `rate(traces_spanmetrics_${metric}{${matchers}}[$__rate_interval])`;
  const quantile = (share: number) => `histogram_quantile(${share}, sum by (service, le) (${rate('latency_bucket')}))`;
  const traffic = chart(isCalled ? 'Requests' : 'Spans', '1/s', {
    All: `sum by (service) (${rate('calls_total')})`,
    Failed: `sum by (service) (${rate('calls_total', `${own}, status_code="STATUS_CODE_ERROR"`)})`,
  });
  return [
    { ...traffic, overrides: [{ name: 'Failed', color: 'red' }] },
    chart('Duration', 'seconds', { p95: quantile(0.95), p50: quantile(0.5) }),
  ];
}

function spanCharts(profile: Profile): Panel[] {
  const filter = filterOf(profile);
  const counts = events('Spans', 'column', 'traces', `${filter} | stats by (_time:$interval, status) count() as spans`);
  const charts = profile.spanKinds.length > 0 ? requestCharts(profile) : [counts];
  const failures = `${filter} ${FAILED.traces} | stats by (name, status_message) count() as failed`;
  return profile.hasFailedSpans ? [...charts, events('Failed spans', 'bar', 'traces', failures)] : charts;
}

/** The values of the variables of the dashboard Hosts. */
export const machineVariables = (machine: Labels) => ({ host: machine.instance, node: machine.vigil_node ?? '' });

function machineCharts(machine: Labels): Panel[] {
  const bindings = Object.entries(machineVariables(machine)).map(([name, value]) => ({
    name,
    fields: [],
    values: [value],
  }));
  const fill = (query: string) => expand(query, { from: 0, to: 0, bindings }).text;
  return hosts.panels
    .filter((panel) => 'queries' in panel)
    .filter(({ title }) => MACHINE_CHARTS.includes(title))
    .map((panel) => ({ ...panel, queries: panel.queries.map((each) => ({ ...each, query: fill(each.query) })) }));
}

/** The first look that Metrics also takes, with the series of a counter added up. */
function metricChart(metric: string, catalog: Catalog, matchers: string): Panel {
  const first = firstRecipe(metric, catalog);
  const query = queryOf({ ...first, matchers: [matchers], combination: first.kind === 'counter' ? 'sum' : 'each' });
  const isOneLine = first.kind === 'counter' || first.kind === 'classic';
  return chart(metric.replace(/_bucket$/, ''), guessUnit(query), { [isOneLine ? FIGURES[first.figure] : '']: query });
}

function metricCharts({ machine, metrics, matchers }: Profile): Panel[] {
  if (machine) return machineCharts(machine);
  const catalog = new Map(metrics.map((name) => [name, { name }]));
  const isCountOfSum = (metric: string) => metric.endsWith('_count') && catalog.has(metric.replace(/count$/, 'sum'));
  const rank = (metric: string) => MOST_TELLING.findIndex((pattern) => pattern.test(metric));
  return metrics
    .filter((metric) => !NOT_WORTH_A_CHART.test(metric) && !isCountOfSum(metric))
    .sort((a, b) => rank(a) - rank(b))
    .slice(0, METRICS_MAX)
    .map((metric) => metricChart(metric, catalog, matchers));
}

function withoutGap(panels: Panel[]): Panel[] {
  return panels.length % 2 ? panels.with(-1, { ...panels[panels.length - 1], width: 12 }) : panels;
}

/** Those for the top of the page, and those that follow its errors and dependencies. */
export function panelsOf(profile: Profile): { leading: Panel[]; further: Panel[] } {
  const { hasLogs, hasSpans, machine } = profile;
  const filter = filterOf(profile);
  const levels = `${filter} | stats by (_time:$interval, level) count() as lines`;
  const ofLogs = hasLogs ? [events('Log lines', 'column', 'logs', levels)] : [];
  const ofEvents = [...(hasSpans ? spanCharts(profile) : []), ...ofLogs];
  const ofMetrics = metricCharts(profile);
  const latest = hasLogs ? [{ ...events('Latest lines', 'logs', 'logs', filter), width: 12 }] : [];
  if (machine || ofEvents.length === 0) return { leading: withoutGap([...ofMetrics, ...ofEvents]), further: latest };
  return { leading: withoutGap(ofEvents), further: [...withoutGap(ofMetrics), ...latest] };
}
