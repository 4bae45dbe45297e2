// The parts of `/v1/status` that show which settings are in effect.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { resource } from '#lib/api/resource.svelte.ts';

export type Source = Api.SourceStatus;

export type NodeStatus = Api.Status;

/** How often the node checks its configuration file for changes. */
export const RELOAD_MS = 2000;

export const watchStatus = () =>
  resource((signal) => api.get<NodeStatus>('/v1/status', { signal }), { everyMs: RELOAD_MS });

/** Completes the sentence “Add this to …”. */
export const configFile = (status: NodeStatus) =>
  status.config_file ?? 'a new file vigil.yaml in the directory where the node was started';
