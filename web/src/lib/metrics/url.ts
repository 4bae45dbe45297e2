// The state of the metrics page as URL parameters.
import type { ReadonlyURL } from '$app/state';
import { QUERIES_MAX, type MetricPanel, type MetricQuery } from '#lib/dashboards/schema.ts';
import { UNIT_NAMES, type Unit } from '#lib/dashboards/units.ts';
import type { Context } from '#lib/dashboards/variables.ts';
import { href, type Params } from '#lib/nav.ts';
import { absoluteRange } from '#lib/search/url.ts';
import { expand } from './template';

export const VIEWS = ['line', 'column', 'table'] as const;

export interface MetricsUrl {
  queries: MetricQuery[];
  view: (typeof VIEWS)[number];
  /** Undefined if it is to be guessed from the queries. */
  unit?: Unit;
}

/** `q`, `q2`, `q3` and so on. */
const SUFFIXES = Array.from({ length: QUERIES_MAX }, (_, index) => (index === 0 ? '' : String(index + 1)));

export function readUrl({ searchParams }: ReadonlyURL): MetricsUrl {
  const param = (name: string) => searchParams.get(name) ?? '';
  const queries = SUFFIXES.map((suffix) => ({ query: param(`q${suffix}`), legend: param(`legend${suffix}`) }));
  return {
    queries: withoutBlanks(queries),
    view: VIEWS.find((view) => view === param('view')) ?? 'line',
    unit: UNIT_NAMES.find((unit) => unit === param('unit')),
  };
}

export const withoutBlanks = (queries: MetricQuery[]) => queries.filter(({ query }) => query.trim());

/** Also clears the parameters of further queries. */
export function queryParams(queries: MetricQuery[]): Params {
  const entries = SUFFIXES.flatMap((suffix, index) => [
    [`q${suffix}`, queries[index]?.query],
    [`legend${suffix}`, queries[index]?.legend],
  ]);
  return Object.fromEntries(entries);
}

/** The metrics page with a panel's queries, in which the dashboard's own variables are filled in. */
export function exploreHref(panel: Pick<MetricPanel, 'queries' | 'type' | 'unit'>, context: Context): string {
  const queries = panel.queries.map(({ query, legend }) => ({ query: expand(query, context).text, legend }));
  const view = VIEWS.find((each) => each === panel.type && each !== 'line');
  return href('/explore', {
    ...queryParams(queries),
    view,
    unit: panel.unit,
    ...absoluteRange(context.from, context.to),
  });
}
