// Requests about on-call schedules, and the wording of their answers.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import type { Span } from './calendar';

const route = (id: string) => `/v1/oncall/schedules/${encodeURIComponent(id)}`;

export const isoSpan = ({ from, to }: Span) => ({ from: new Date(from).toJSON(), to: new Date(to).toJSON() });

export const listSchedules = async (signal: AbortSignal) =>
  (await api.get<Api.ScheduleList>('/v1/oncall/schedules', { signal })).schedules;

export const getShifts = (id: string, span: Span, signal: AbortSignal) =>
  api.get<Api.ScheduleShifts>(`${route(id)}/shifts`, { params: isoSpan(span), signal });

export const addOverride = (id: string, request: Api.OverrideRequest) =>
  api.post<Api.OverridesChanged>(`${route(id)}/overrides`, request);

export const removeOverride = (id: string, override: string) =>
  api.delete<Api.OverridesChanged>(`${route(id)}/overrides/${encodeURIComponent(override)}`);

export const swapShifts = (id: string, request: Api.SwapRequest) =>
  api.post<Api.OverridesChanged>(`${route(id)}/swaps`, request);

export const importSchedule = (id: string, request: Api.ScheduleImportRequest) =>
  api.post<Api.ScheduleImported>(`${route(id)}/import`, request);

export const getFeed = (person: string) => api.post<Api.CalendarFeed>('/v1/oncall/feeds', { person });

export const revokeFeed = (person: string) => api.delete('/v1/oncall/feeds', { params: { person } });

export const names = (people: string[]) => people.join(', ') || 'Nobody';

export function describeOverride({ person, add, replaces }: Api.ScheduleOverride): string {
  if (!person) return `${replaces ?? 'Everybody'} is off`;
  if (replaces) return `${person} stands in for ${replaces}`;
  return add ? `${person} joins` : `${person} takes over`;
}
