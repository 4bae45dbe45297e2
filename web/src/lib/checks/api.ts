// Requests about uptime checks and heartbeats, and the words for their states.
import { api } from '#lib/api/index.ts';
import type { CheckList, CheckState, CheckTrial, HeartbeatUrl } from '#lib/api/types.ts';
import { post, type QueryData } from '#lib/metrics/api.ts';
import type { Tone } from '#lib/ui/index.ts';

export const KIND = 'checks';
export const REFRESH_MS = 5000;

/** In the order in which they need attention. */
export const STATES: Record<CheckState, { label: string; tone: Tone }> = {
  down: { label: 'Down', tone: 'bad' },
  degraded: { label: 'Degraded', tone: 'bad' },
  failing: { label: 'Failing', tone: 'warn' },
  unreachable: { label: 'Unreachable from here', tone: 'warn' },
  silent: { label: 'Silent', tone: 'warn' },
  unable: { label: 'Cannot run', tone: 'warn' },
  pending: { label: 'Pending', tone: 'neutral' },
  up: { label: 'Up', tone: 'good' },
  paused: { label: 'Paused', tone: 'neutral' },
};

export const listChecks = (days: number, id: string | undefined, signal: AbortSignal) =>
  api.get<CheckList>('/v1/checks', { params: { days, id }, signal });

export const tryCheck = (text: string) => api.post<CheckTrial>('/v1/checks/try', { text });

export const heartbeatUrl = async (id: string, rotate: boolean) =>
  (await api.post<HeartbeatUrl>(`/v1/checks/${encodeURIComponent(id)}/url`, { rotate })).url;

/** The latest response time of each check in milliseconds, as the mean of its sites. */
export async function responseTimes(signal: AbortSignal): Promise<Map<string, number>> {
  const query = 'avg by (check) (probe_duration_seconds{job="checks"} and on (check, node) probe_success == 1)';
  const { data } = await post<QueryData>('query', { query }, signal);
  if (data.resultType !== 'vector') return new Map();
  return new Map(data.result.map(({ metric, value }) => [metric.check, Number(value?.[1]) * 1000]));
}

/** Rounds down, so that only a time without an outage shows 100 %. */
export const formatUptime = (share: number | null | undefined) =>
  share == null ? '–' : `${Math.floor(share * 10_000) / 100} %`;
