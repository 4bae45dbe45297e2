// Requests for stored secrets.
import { api } from '#lib/api/index.ts';
import { resource } from '#lib/api/resource.svelte.ts';
import type * as Api from '#lib/api/types.ts';
import { session } from '#lib/session.svelte.ts';
import { RELOAD_MS } from '#lib/settings/status.ts';

export const secretRoute = (name: string) => `/v1/secrets/${encodeURIComponent(name)}`;

/** Follows the stored secrets, if the user may see them. A change of the node's file causes no live update. */
export const watchSecrets = () =>
  resource(async (signal) => (session.can('operateAll') ? api.get<Api.SecretList>('/v1/secrets', { signal }) : null), {
    live: ['documents', 'peers'],
    everyMs: RELOAD_MS,
  });
