// Dashboards as replicated documents on the node.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';

export type Listing = Api.DashboardSummary;
export type Stored = Api.DashboardDetails;

const pathOf = (id: string) => `/v1/dashboards/${encodeURIComponent(id)}`;

export const listDashboards = async (signal: AbortSignal) =>
  (await api.get<Api.Dashboards>('/v1/dashboards', { signal })).dashboards;

export const loadDashboard = (id: string, signal?: AbortSignal) => api.get<Stored>(pathOf(id), { signal });

export const saveDashboard = (id: string, dashboard: unknown, base: string[]) =>
  api.put<Stored>(pathOf(id), { dashboard, base });

export const deleteDashboard = ({ id, base }: Listing) => api.delete(pathOf(id), { params: { base } });

/** The random part keeps apart dashboards of the same title, also those created on disconnected sites. */
export function newId(title: string): string {
  const words = title.toLowerCase().match(/[a-z\d]+/g) ?? ['dashboard'];
  const [random] = crypto.getRandomValues(new Uint32Array(1));
  return `${words.join('-').slice(0, 40)}-${random.toString(36)}`;
}
