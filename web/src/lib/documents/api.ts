// Types and requests for documents of every kind.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';

export type Kind = Api.DocumentKind;
export type Summary = Api.DocumentStatus;
export type Version = Api.DocumentVersion;
export type Details<Content = unknown> = Api.DocumentDetails & { content: Content };
export type Fault = Api.RuleFault;

/** The path of a page, and after `/v1` of its route. */
export const documentPath = (kind: string, id?: string) =>
  ['/documents', ...[kind, ...(id === undefined ? [] : [id])].map(encodeURIComponent)].join('/');

/** As long as the command line shows it. */
export const shortVersion = (version: string) => version.slice(0, 10);

const route = (kind: string, id?: string) => `/v1${documentPath(kind, id)}`;

export const listKinds = async (signal?: AbortSignal) =>
  (await api.get<Api.DocumentKinds>('/v1/documents', { signal })).kinds;

export const listDocuments = async (kind: string, signal?: AbortSignal) =>
  (await api.get<Api.DocumentList>(route(kind), { signal })).documents;

export const getDocument = <Content>(kind: string, id: string, signal?: AbortSignal) =>
  api.get<Details<Content>>(route(kind, id), { signal });

export const getVersions = async (kind: string, id: string, signal?: AbortSignal) =>
  (await api.get<Api.DocumentVersions>(`${route(kind, id)}/history`, { signal })).versions;

export const getDiff = async (kind: string, id: string, to: string) =>
  (await api.get<Api.DocumentDiff>(`${route(kind, id)}/diff`, { params: { to } })).diff;

export const validate = (kind: string, text: string, id?: string, signal?: AbortSignal) =>
  api.post<Api.DocumentValidation>(`/v1/lint${documentPath(kind)}`, { text, id }, { signal });

export const saveDocument = (kind: string, id: string, text: string, base: string[], activate = false) =>
  api.put(route(kind, id), { text, base, activate });

export const switchDocument = (
  kind: string,
  id: string,
  verb: 'activate' | 'deactivate' | 'rollback',
  version?: string,
) => api.post<Api.DocumentDetails>(`${route(kind, id)}/${verb}`, { version });

export const deleteDocument = (kind: string, { id, base }: Summary) =>
  api.delete<Api.DocumentDetails>(route(kind, id), { params: { base } });
