// The incidents that a dashboard's charts mark.
import { resource } from '#lib/api/resource.svelte.ts';
import { listIncidents } from '#lib/incidents/api.ts';
import type { Context } from './variables';

const MARKED_MAX = 1000;

/** Loads them at each refresh. Call during component initialization. */
export function watchIncidents(context: () => Context | undefined) {
  return resource(async (signal) => {
    const period = context();
    return period && listIncidents({ since: new Date(period.from).toJSON(), limit: MARKED_MAX }, signal);
  });
}
