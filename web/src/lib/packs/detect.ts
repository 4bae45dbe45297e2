// Finds out which kinds of data have arrived lately.
import { fetchLabelValues } from '#lib/metrics/api.ts';
import { runQuery } from '#lib/search/query.ts';
import { session } from '#lib/session.svelte.ts';
import type { Sign } from './catalog';

const DAY_MS = 86_400_000;
const NEEDS = { logs: 'readLogs', traces: 'readTraces', metrics: 'readMetrics' } as const;

/** Whether the user can see such data of the last day. */
export async function isSeen(sign: Sign, signal: AbortSignal): Promise<boolean> {
  if (!session.can(NEEDS[sign.class])) return false;
  if (sign.class === 'metrics') {
    const now = Date.now() + session.clockOffset;
    const { values } = await fetchLabelValues('__name__', sign.selector, { from: now - DAY_MS, to: now }, signal);
    return values.length > 0;
  }
  const { rows } = await runQuery({ q: sign.filter, class: sign.class, from: '-24h', limit: 1 }, signal);
  return rows.length > 0;
}
