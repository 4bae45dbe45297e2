// Converts a panel of Grafana, except for its place and size.
import { isLogQuery } from '#lib/metrics/loki.ts';
import { withoutUnusedIds } from '../query-ids';
import { isOverTime, parsePanel, QUERIES_MAX, REDUCERS, type MetricPanel, type Panel } from '../schema';
import { convertDisplay } from './display';
import { at, listAt, textAt } from './json';
import { convertOverrides } from './overrides';
import type { Note, Source } from './source';

/** Grafana's types, Vigil's type, and what differs. */
const TYPES: [string[], MetricPanel['type'], string?][] = [
  [['timeseries', 'graph'], 'line'],
  [['stat', 'singlestat', 'gauge'], 'number'],
  [['bargauge', 'barchart'], 'bar'],
  [['table', 'table-old'], 'table'],
  [['heatmap', 'heatmap-new'], 'heatmap'],
  [['logs'], 'logs'],
  [['piechart', 'grafana-piechart-panel'], 'bar', 'A pie chart is drawn as bars'],
  [['state-timeline', 'status-history'], 'line', 'A timeline of states is drawn as lines'],
];

const DIFFERENCES: [string[], string][] = [
  [['transformations'], 'Transformations are left out, so the panel shows what its queries return'],
  [['repeat'], 'Shown once for all chosen values, instead of being repeated'],
  [['timeFrom', 'timeShift'], 'Uses the time range of the dashboard instead of its own'],
  [['options.reduceOptions.fields'], 'Shows the values of all series instead of the chosen fields'],
  [['alert.conditions'], 'The alert is left out'],
  [['thresholds.0.op'], 'The thresholds are left out'],
  [['links', 'fieldConfig.defaults.links'], 'Links are left out'],
];

const CALCULATIONS = new Map(
  Object.entries({ '': 'last', lastNotNull: 'last', current: 'last', avg: 'mean', total: 'sum' }),
);

const KEEPS_VALUES = ['organize', 'sortBy', 'renameByRegex'];

/** A query of the type "Both" sets `instant` and `range`. */
const isInstant = (target: unknown) =>
  (at(target, 'instant') === true && at(target, 'range') !== true) || at(target, 'queryType') === 'instant';

function typeOf(panel: unknown, targets: unknown[], note: Note): MetricPanel['type'] {
  const name = textAt(panel, 'type');
  const [, type, difference] = TYPES.find(([names]) => names.includes(name)) ?? [];
  if (!type) throw new Error(`Vigil has no panel of the type ${name || '(none)'}`);
  if (difference) note(difference);
  if (name === 'barchart' && !targets.some(isInstant)) return 'column';
  const stacking = textAt(panel, 'fieldConfig.defaults.custom.stacking.mode');
  if (stacking === 'percent' || at(panel, 'percentage') === true) note('The stack is not scaled to 100%');
  const isStacked = at(panel, 'stack') === true || stacking === 'normal' || stacking === 'percent';
  return type === 'line' && isStacked ? 'column' : type;
}

/** Whether Grafana sorts the values of a heat map into buckets itself. */
const isDistribution = (panel: unknown) =>
  Boolean(at(panel, 'options.calculate') ?? at(panel, 'dataFormat') === 'timeseries');

function reducerOf(panel: unknown, isLoki: boolean): MetricPanel['reduce'] {
  const name = textAt(panel, 'options.reduceOptions.calcs.0', 'options.fieldOptions.calcs.0', 'valueName');
  const reducer = REDUCERS.find((each) => each === (CALCULATIONS.get(name) ?? name));
  if (!reducer) throw new Error(`Vigil has no calculation ${name}`);
  // A metric's value at the end of the range is its last, and much cheaper.
  return reducer === 'last' && !isLoki ? undefined : reducer;
}

/** The name that a table gives the column of a query. */
function headingOf(panel: unknown, target: unknown): string {
  const column = `Value #${textAt(target, 'refId')}`;
  const organize = listAt(panel, 'transformations').find((each) => at(each, 'id') === 'organize');
  const style = listAt(panel, 'styles').find((each) => at(each, 'pattern') === column);
  return textAt(organize, `options.renameByName.${column}`) || textAt(style, 'alias');
}

function convertQueries(panel: unknown, source: Source, note: Note) {
  const visible = listAt(panel, 'targets').filter((target) => at(target, 'hide') !== true);
  const type = typeOf(panel, visible, note);
  const kindOf = (target: unknown) =>
    type === 'logs' && at(target, 'expr') ? 'loki' : source.kindOf([target, panel], textAt(target, 'expr'));
  const kind = visible.map(kindOf).find((each) => each === 'prometheus' || each === 'loki');
  if (!kind && visible.length > 0)
    throw new Error(`The data source ${kindOf(visible[0])} is neither Prometheus nor Loki`);
  if (visible.some((target) => kindOf(target) !== kind)) note('Queries of a second data source are left out');
  const targets = visible.filter((target) => kindOf(target) === kind && textAt(target, 'expr'));
  if (targets.length === 0) throw new Error('There is no query in PromQL or LogQL');
  if (targets.length > QUERIES_MAX) note(`Only the first ${QUERIES_MAX} queries are kept`);

  const queries = targets.slice(0, QUERIES_MAX).map((target) => ({
    query: source.rewrite(textAt(target, 'expr')),
    legend: headingOf(panel, target) || textAt(target, 'legendFormat').replace(/^__auto$/, ''),
    id: textAt(target, 'refId'),
  }));
  const unknown = source.unknownBuiltIn(queries.map(({ query }) => query).join(' '));
  if (unknown) throw new Error(`Vigil has no variable $${unknown}`);
  const hasOwnStep = [panel, ...targets].some((each) => textAt(each, 'interval', 'step'));
  if (hasOwnStep) note('The minimum interval is left out, so values per interval may differ');
  const isLoki = kind === 'loki';
  const hasLines = isLoki && queries.some(({ query }) => isLogQuery(query));
  if (hasLines && type !== 'logs' && type !== 'table') throw new Error('Grafana computes its numbers from log lines');
  const transformations = listAt(panel, 'transformations').filter((each) => !at(each, 'disabled'));
  const isComputed = transformations.some((each) => !KEEPS_VALUES.includes(textAt(each, 'id')));
  if (type === 'number' && isComputed) throw new Error('The number is computed by transformations');
  // Grafana makes one table of Loki's instant values, so the calculation runs across the series.
  if (isLoki && type === 'number' && targets.every(isInstant) && !at(panel, 'options.reduceOptions.values')) {
    const operator = reducerOf(panel, isLoki)?.replace('mean', 'avg');
    if (operator !== 'last') queries.forEach((each) => (each.query = `${operator}(${each.query})`));
  }
  const isReduced = !isOverTime({ type }) && !hasLines && !targets.every(isInstant);
  const reduce = isReduced ? reducerOf(panel, isLoki) : undefined;
  const display = convertDisplay(panel, type, note);
  const overrides = convertOverrides(panel, { type, unit: display.unit }, note);
  return {
    type,
    class: isLoki ? 'loki' : 'metrics',
    queries: withoutUnusedIds(queries, overrides),
    reduce,
    distribution: (type === 'heatmap' && isDistribution(panel)) || undefined,
    ...display,
    overrides,
  };
}

export const titleOf = (panel: unknown) => textAt(panel, 'title', 'libraryPanel.name') || 'Untitled';

/** Throws the reason for skipping it. */
export function convertPanel(panel: unknown, source: Source, note: Note): Panel {
  const title = source.rewrite(titleOf(panel));
  const description = source.rewrite(textAt(panel, 'description')) || undefined;
  for (const [paths, difference] of DIFFERENCES) {
    if (paths.some((path) => at(panel, `${path}.length`))) note(difference);
  }
  switch (at(panel, 'type')) {
    case 'row':
      return parsePanel({ title, type: 'section', collapsed: at(panel, 'collapsed') === true }, 'panel');
    case 'text': {
      note('Markdown and HTML are shown as plain text');
      const text = textAt(panel, 'options.content', 'content')
        .replace(/<[^<>]*>/g, '')
        .trim();
      return parsePanel({ title, description, type: 'text', text: source.rewrite(text) || undefined }, 'panel');
    }
    default:
      if (at(panel, 'libraryPanel') && !at(panel, 'targets'))
        throw new Error('A library panel must be unlinked before the export');
      return parsePanel({ title, description, ...convertQueries(panel, source, note) }, 'panel');
  }
}
