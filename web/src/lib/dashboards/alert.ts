// What an alert made from a panel of metrics watches, and in which unit its threshold is read.
import type { MetricSeries } from '#lib/metrics/load.ts';
import { expand } from '#lib/metrics/template.ts';
import { areHistograms } from './heat-map';
import type { MetricPanel } from './schema';
import type { Unit } from './units';
import type { Context } from './variables';

/** Without a unit, the form takes it from the name of the metric. */
export function alertOf(
  panel: MetricPanel,
  context: Context,
  series: MetricSeries[],
): { query: string[]; unit?: Unit } {
  const query = panel.queries.map((each) => expand(each.query, context).text);
  if (panel.type === 'heatmap' && !panel.distribution) {
    // The unit of such a heat map is that of its rows, while its queries return the counts in the cells.
    if (!areHistograms(series)) return { query };
    return { query: query.map((counts) => `histogram_quantile(0.95, ${counts})`), unit: panel.unit };
  }
  const hasOtherUnits = panel.overrides?.some(({ unit }) => unit && unit !== panel.unit);
  return { query, unit: hasOtherUnits ? undefined : panel.unit };
}
