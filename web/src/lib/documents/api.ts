// Types and requests for documents of every kind.
import { api } from '$lib/api';

export interface Kind {
  name: string;
  readers: string;
  writers: string;
  needs_activation: boolean;
  personal: boolean;
}

export interface Summary {
  id: string;
  title: string;
  state: 'saved' | 'active' | 'pending' | 'off' | 'deleted';
  /** The versions that the next edit replaces. */
  base: string[];
  active_version: string | null;
  conflicts: string[];
  edited: string;
  by: string;
}

export type Version = { version: string; base: string[]; at: string; by: string; text: string };
export type Details<Content = unknown> = Summary & { content: Content; text: string; alternatives: Version[] };
export type Fault = { line: number; column: number; message: string };

/** The path of a page, and after `/v1` of its route. */
export const documentPath = (kind: string, id?: string) =>
  ['/documents', ...[kind, ...(id === undefined ? [] : [id])].map(encodeURIComponent)].join('/');

const route = (kind: string, id?: string) => `/v1${documentPath(kind, id)}`;

export const listKinds = async (signal?: AbortSignal) =>
  (await api.get<{ kinds: Kind[] }>('/v1/documents', { signal })).kinds;

export const listDocuments = async (kind: string, signal?: AbortSignal) =>
  (await api.get<{ documents: Summary[] }>(route(kind), { signal })).documents;

export const getDocument = <Content>(kind: string, id: string, signal?: AbortSignal) =>
  api.get<Details<Content>>(route(kind, id), { signal });

export const getVersions = async (kind: string, id: string, signal?: AbortSignal) =>
  (await api.get<{ versions: Version[] }>(`${route(kind, id)}/history`, { signal })).versions;

export const getDiff = async (kind: string, id: string, to: string) =>
  (await api.get<{ diff: string }>(`${route(kind, id)}/diff`, { params: { to } })).diff;

export const validate = (kind: string, text: string, id?: string, signal?: AbortSignal) =>
  api.post<{ errors: Fault[]; warnings: Fault[] }>(`/v1/lint${documentPath(kind)}`, { text, id }, { signal });

export const saveDocument = (kind: string, id: string, text: string, base: string[], activate = false) =>
  api.put(route(kind, id), { text, base, activate });

export const switchDocument = (
  kind: string,
  id: string,
  verb: 'activate' | 'deactivate' | 'rollback',
  version?: string,
) => api.post(`${route(kind, id)}/${verb}`, { version });

export const deleteDocument = (kind: string, { id, base }: Summary) =>
  api.delete(route(kind, id), { params: { base } });
