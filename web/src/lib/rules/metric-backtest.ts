// Loads the values that an alert on metrics would have seen, and judges each series by them.
import { post, type Labels, type Period, type QueryData } from '#lib/metrics/api.ts';
import { seriesOf, type Grid, type MetricAnswer } from '#lib/metrics/load.ts';
import { numberOf } from '#lib/metrics/series.ts';
import { withoutPosition } from '#lib/metrics/warnings.ts';
import { parseDuration } from '#lib/time-range.ts';
import { asMapping, asText, type MetricForm } from './form';
import { COMPARISONS, routedSeverity, thresholdOf, type MetricDraft } from './metric-draft';
import { evaluationGrid, replay, type Timing } from './replay';

/** With the `interval` and `query_offset` of the rule's group. */
type Schedule = Timing & { interval: number; offset: number };
type History = MetricAnswer & { grid: Grid; firstSample: number };

const INTERVAL_DEFAULT = 60_000;
/** Each has up to 2,000 values. The node warns when it leaves some out. */
const SERIES_MAX = 300;
/** How many empty steps the chart keeps before the first sample. */
const MARGIN_STEPS = 5;

const placeOf = ({ source }: MetricForm) => source?.alerts[source.index];

export function scheduleOf(form: MetricForm): Schedule {
  const place = placeOf(form);
  const duration = (value: unknown) => parseDuration(asText(value)) ?? 0;
  return {
    interval: duration(place?.group.interval) || INTERVAL_DEFAULT,
    offset: duration(place?.group.query_offset),
    pending: duration(form.draft.pending),
    keepFiring: duration(place?.rule.keep_firing_for),
    flapWindow: duration(place?.rule.flap_window),
  };
}

async function loadGrid(query: string, asked: Grid, signal: AbortSignal): Promise<History> {
  const steps = { start: asked.from / 1000, end: asked.to / 1000, step: asked.step / 1000 };
  const reply = await post<QueryData>('query_range', { query, ...steps, limit: SERIES_MAX }, signal);
  const series = seriesOf(reply.data, 0);
  const firstSample = Math.min(asked.to, ...series.map(({ samples }) => Math.round(samples[0][0] * 1000)));
  // The few minutes of a new metric fill the chart, and are not squeezed against its edge.
  const grid = { ...asked, from: Math.max(asked.from, firstSample - MARGIN_STEPS * asked.step) };
  return {
    queries: [{ query, legend: '' }],
    // Exemplars would only distract here.
    expressions: [],
    range: grid,
    grid,
    series,
    firstSample,
    warnings: (reply.warnings ?? []).map(withoutPosition),
    infos: (reply.infos ?? []).map(withoutPosition),
    answeredAt: reply.answeredAt,
  };
}

export async function loadHistory(
  query: string,
  period: Period,
  { interval, offset, pending }: Pick<Schedule, 'interval' | 'offset' | 'pending'>,
  signal: AbortSignal,
): Promise<History> {
  // An alert that fires at the start of the period was pending before it.
  const grid = evaluationGrid({ from: period.from - pending, to: period.to }, interval, offset);
  const history = await loadGrid(query, grid, signal);
  if (history.series.length > 0) return history;
  // The metric may have begun since the last step.
  const latest = await loadGrid(query, { ...grid, from: period.to - grid.step, to: period.to }, signal);
  return latest.series.length > 0 ? latest : history;
}

/** The latest first. Undefined while the condition is unfinished. */
export function firingsOf({ series, grid }: History, draft: MetricDraft, timing: Timing) {
  let holds: (value: number) => boolean = () => true;
  if (draft.operator) {
    const threshold = thresholdOf(draft);
    if (threshold === undefined || !Object.hasOwn(COMPARISONS, draft.operator)) return undefined;
    const comparison = COMPARISONS[draft.operator];
    holds = (value) => comparison.holds(value, threshold);
  }
  const firings = series.flatMap(({ labels, samples }) => {
    const times = samples.filter((sample) => holds(numberOf(sample))).map(([time]) => Math.round(time * 1000));
    return replay(new Set(times), grid, timing).map((firing) => ({ ...firing, labels }));
  });
  return firings.sort((a, b) => b.from - a.from);
}

/** The labels by which the incident of a series would be routed. */
export function incidentLabels(form: MetricForm, file: string, series: Labels): Labels {
  const place = placeOf(form);
  const all = { ...series, ...asMapping(place?.group.labels), ...asMapping(place?.rule.labels) };
  const kept = Object.entries(all).filter(([name]) => name !== '__name__');
  const alertname = form.draft.title.trim();
  return {
    ...Object.fromEntries(kept.map(([name, value]) => [name, asText(value)])),
    alertname,
    rule: `${file}/${alertname}`,
    severity: routedSeverity(form.draft.level),
  };
}
