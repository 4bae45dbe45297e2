// The routes of status pages, and the words for their states.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import type { Tone } from '#lib/ui/index.ts';

export type Overview = Api.StatusPageOverview;
export type Announcement = Api.StatusPageNotice;

export const STATES: Record<Api.StatusPageState, { label: string; tone: Tone }> = {
  operational: { label: 'Operational', tone: 'good' },
  no_data: { label: 'No data', tone: 'neutral' },
  maintenance: { label: 'Maintenance', tone: 'info' },
  degraded: { label: 'Degraded performance', tone: 'warn' },
  partial_outage: { label: 'Partial outage', tone: 'warn' },
  major_outage: { label: 'Major outage', tone: 'bad' },
};

export const STAGES: Record<Api.StatusPageStage, string> = {
  investigating: 'Investigating',
  identified: 'Identified',
  monitoring: 'Monitoring',
  resolved: 'Resolved',
  scheduled: 'Scheduled',
  in_progress: 'In progress',
  completed: 'Completed',
  cancelled: 'Cancelled',
};

const path = (page: string, rest: string) => `/v1/status-pages/${encodeURIComponent(page)}/${rest}`;

export const listPages = async (signal?: AbortSignal) =>
  (await api.get<Api.StatusPageList>('/v1/status-pages', { signal })).pages;

export const postUpdate = (page: string, update: Api.StatusUpdateRequest) =>
  api.post<Announcement>(path(page, 'updates'), update);

export const retract = (page: string, notice: string) => api.delete(path(page, `notices/${notice}`));

export const listSubscribers = (page: string, signal?: AbortSignal) =>
  api.get<Api.SubscriberList>(path(page, 'subscribers'), { signal });

export const removeSubscriber = (page: string, id: string) => api.delete(path(page, `subscribers/${id}`));
