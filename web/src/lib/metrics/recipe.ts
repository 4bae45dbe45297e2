// A recipe is a query made by clicks: a metric, a figure that suits its type, and labels to break it down by.
// The query is the only state. It is a recipe for as long as some recipe writes exactly its text.
import type { Unit } from '#lib/dashboards/units.ts';
import type { Metric } from './api';
import { significantTokens } from './lexer';
import { guessUnit, labelName, nameOf, selectorsOf, writeSelector } from './promql';

/** The metrics by name. */
export type Catalog = ReadonlyMap<string, Metric>;

export const FIGURES = {
  value: 'Value',
  rate: 'Rate per second',
  hourly: 'Increase in an hour',
  p50: 'Median',
  p90: '90th percentile',
  p95: '95th percentile',
  p99: '99th percentile',
  quantiles: 'Reported percentiles',
  average: 'Average',
  observations: 'Count per second',
};
export type Figure = keyof typeof FIGURES;

export const COMBINATIONS = { each: 'Each series', sum: 'Sum', avg: 'Average', max: 'Maximum', min: 'Minimum' };
export type Combination = keyof typeof COMBINATIONS;

export type Kind = 'gauge' | 'untyped' | 'counter' | 'classic' | 'native' | 'summary';

const OF_HISTOGRAMS: Figure[] = ['p95', 'p99', 'p90', 'p50', 'average', 'observations'];
/** The first is the default. */
export const FIGURES_OF: Record<Kind, Figure[]> = {
  gauge: ['value'],
  untyped: ['value', 'rate', 'hourly'],
  counter: ['rate', 'hourly', 'value'],
  classic: OF_HISTOGRAMS,
  native: OF_HISTOGRAMS,
  summary: ['quantiles', 'average', 'observations'],
};

export interface Recipe {
  metric: string;
  kind: Kind;
  /** In PromQL. */
  matchers: string[];
  figure: Figure;
  combination: Combination;
  by: string[];
}

/** The figures of histograms and summaries can be combined in only one way. */
export const canCombine = ({ kind }: Recipe) => ['gauge', 'untyped', 'counter'].includes(kind);

const familyOf = (metric: string) => metric.replace(/_(?:bucket|sum|count)$/, '');

/** Without metadata, the name and the metrics beside it tell the type. */
function kindOf(metric: string, catalog: Catalog): Kind {
  const type = catalog.get(metric)?.type ?? 'unknown';
  if (type === 'counter') return 'counter';
  if (!['histogram', 'summary', 'unknown'].includes(type)) return 'gauge';
  if (metric.endsWith('_bucket')) return 'classic';

  const family = familyOf(metric);
  const hasParts = catalog.has(`${family}_sum`) && catalog.has(`${family}_count`);
  if (hasParts && family !== metric) return 'counter';
  if (type === 'histogram') return 'native';
  if (type === 'summary' || hasParts) return 'summary';
  return metric.endsWith('_total') ? 'counter' : 'untyped';
}

/** The usual first look at a metric. */
export function firstRecipe(metric: string, catalog: Catalog, kind = kindOf(metric, catalog)): Recipe {
  return { metric, kind, matchers: [], figure: FIGURES_OF[kind][0], combination: 'each', by: [] };
}

function aggregate(operator: string, by: string[], inner: string): string {
  return by.length > 0 ? `${operator} by (${by.map(labelName).join(', ')}) (${inner})` : `${operator}(${inner})`;
}

export function queryOf({ metric, kind, matchers, figure, combination, by }: Recipe): string {
  const selector = writeSelector(metric, matchers);
  const rateOf = (name: string) => `rate(${writeSelector(name, matchers)}[$__rate_interval])`;
  const combined = (inner: string) => (combination === 'each' ? inner : aggregate(combination, by, inner));
  const part = (suffix: string) => aggregate('sum', by, rateOf(metric.replace(/_bucket$/, '') + suffix));
  const histogram = aggregate('sum', kind === 'classic' ? ['le', ...by] : by, rateOf(metric));
  switch (figure) {
    case 'value':
      return combined(selector);
    case 'rate':
      return combined(rateOf(metric));
    case 'hourly':
      return combined(`increase(${selector}[1h])`);
    case 'quantiles':
      // Percentiles can be neither added nor averaged, so a group shows its worst.
      return by.length > 0 ? aggregate('max', ['quantile', ...by], selector) : selector;
    case 'average':
      return kind === 'native' ? `histogram_avg(${histogram})` : `${part('_sum')} / ${part('_count')}`;
    case 'observations':
      return kind === 'native' ? `histogram_count(${histogram})` : part('_count');
    default:
      return `histogram_quantile(${Number(figure.slice(1)) / 100}, ${histogram})`;
  }
}

/** These labels are part of a histogram or summary, and do not tell its sources apart. */
export const isStructural = (label: string) => label === 'le' || label === 'quantile';

function groupingOf(query: string): string[] {
  const tokens = significantTokens(query);
  const start = tokens.findIndex(({ text }, at) => text === 'by' && tokens[at + 1]?.text === '(');
  if (start < 0) return [];
  const end = tokens.findIndex(({ text }, at) => at > start && text === ')');
  const labels = tokens.slice(start + 2, end).filter(({ text }) => text !== ',');
  return labels.map(nameOf).filter((label) => !isStructural(label));
}

/** The recipe that writes this query, if there is one. */
export function recipeOf(query: string, catalog: Catalog): Recipe | undefined {
  const selector = selectorsOf(query).at(0);
  if (!selector?.metric || !catalog.has(selector.metric)) return undefined;
  const family = familyOf(selector.metric);
  const names = [`${family}_bucket`, family, selector.metric].filter((name) => catalog.has(name));
  const bases = [...names.map((name) => firstRecipe(name, catalog)), firstRecipe(selector.metric, catalog, 'native')];
  const written = { matchers: selector.matchers.map(({ text }) => text), by: groupingOf(query) };
  for (const base of bases) {
    for (const figure of FIGURES_OF[base.kind]) {
      for (const combination of Object.keys(COMBINATIONS) as Combination[]) {
        const recipe = { ...base, ...written, figure, combination };
        if (queryOf(recipe) === query.trim()) return recipe;
      }
    }
  }
  return undefined;
}

/** Adds a label to the breakdown, or takes it out. */
export function toggleLabel(recipe: Recipe, label: string): Recipe {
  const by = recipe.by.includes(label) ? recipe.by.filter((each) => each !== label) : [...recipe.by, label];
  if (recipe.combination !== 'each') return { ...recipe, by };
  // Counts and sizes add up, but temperatures and ratios do not.
  const addsUp = recipe.kind === 'counter' || recipe.figure !== 'value' || recipe.metric.endsWith('_bytes');
  return { ...recipe, by, combination: addsUp ? 'sum' : 'avg' };
}

/** The unit of any query, with the help of the metadata. */
export function unitOf(query: string, catalog: Catalog): Unit {
  const recipe = recipeOf(query, catalog);
  if (recipe?.figure === 'observations') return '1/s';
  // An average divides, but has the unit of the percentiles.
  const telling = recipe?.figure === 'average' ? queryOf(firstRecipe(recipe.metric, catalog, recipe.kind)) : query;
  return guessUnit(telling, catalog.get(selectorsOf(telling).at(0)?.metric ?? '')?.unit);
}
