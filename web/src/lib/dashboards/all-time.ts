// Where "All time" begins, so that charts fit the data instead of starting in 1970.
import { fetchLabelValues } from '#lib/metrics/api.ts';
import { oldestTime } from '#lib/search/query.ts';

const HOUR = 3_600_000;
const AGES = [1, 3, 12, 24, 72, 168, 720, 2160, 8760, 43_800].map((hours) => hours * HOUR);

/** PromQL cannot ask for the oldest sample, so this finds the first round age before which there is no series. */
async function startOfMetrics(to: number, signal: AbortSignal): Promise<number> {
  for (const age of AGES) {
    const older = await fetchLabelValues('__name__', '', { from: 0, to: to - age }, signal);
    if (older.values.length === 0) return to - age;
  }
  return 0;
}

export async function startOfData(classes: string[], to: number, signal: AbortSignal): Promise<number> {
  const starts = classes.map((name) =>
    name === 'metrics'
      ? startOfMetrics(to, signal)
      : oldestTime({ q: '*', class: name === 'loki' ? 'logs' : name }, signal),
  );
  return Math.min(to - HOUR, ...(await Promise.all(starts)).filter((start) => start !== undefined));
}
