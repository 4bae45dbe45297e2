// Requests for contacts and for the state of routing.
import { api } from '#lib/api/index.ts';
import { resource } from '#lib/api/resource.svelte.ts';
import type * as Api from '#lib/api/types.ts';
import { session } from '#lib/session.svelte.ts';
import { RELOAD_MS } from '#lib/settings/status.ts';

export const contactsRoute = (user: string) => `/v1/oncall/contacts/${encodeURIComponent(user)}`;

/** Follows the node's secrets and problems, if the user may see them. A change of its file causes no live update. */
export const watchRouting = () =>
  resource(
    async (signal) => (session.can('operateAll') ? api.get<Api.RoutingStatus>('/v1/oncall/routing', { signal }) : null),
    {
      live: ['documents'],
      everyMs: RELOAD_MS,
    },
  );
