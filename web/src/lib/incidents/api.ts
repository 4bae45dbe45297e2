// Types and requests for incidents, silences and risk scores.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import type { Params } from '#lib/nav.ts';

/** Most severe first. */
export const SEVERITIES = ['critical', 'high', 'medium', 'low', 'informational'] as const;
export const UNRESOLVED = ['open', 'acknowledged', 'silenced', 'historical'];

export type Incident = Api.Incident;

export type Moment = Api.TimelineEntryStatus;

export type IncidentDetails = Api.IncidentStory;

export type Decision = Api.Decision;

export type Silence = Api.Silence;

export type Risk = Api.RiskStatus;

export const incidentPath = (id: string) => `/incidents/${encodeURIComponent(id)}`;

export const listIncidents = (params: Params, signal: AbortSignal) =>
  api.get<Api.Incidents>('/v1/incidents', { params, signal });

export const getIncident = (id: string, signal: AbortSignal) =>
  api.get<IncidentDetails>(`/v1${incidentPath(id)}`, { signal });

export const decide = (id: string, decision: Decision) => api.post<Incident>(`/v1${incidentPath(id)}`, decision);

export const listSilences = async (signal: AbortSignal) =>
  (await api.get<Api.Silences>('/v1/silences', { signal })).silences;
