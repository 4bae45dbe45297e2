// What the parts of the Integrations page share.
import { api } from '#lib/api/index.ts';
import { resource } from '#lib/api/resource.svelte.ts';
import { formatDuration, plural } from '#lib/format.ts';

const POLL_MS = 5000;

export const watch = <T>(path: string) => resource((signal) => api.get<T>(path, { signal }), { everyMs: POLL_MS });

/** The age of the oldest unread block, and the number of them. */
export function formatLag(lag: { lag_blocks: number; lag_seconds: number; class: string }): string {
  if (lag.lag_blocks === 0) return 'None';
  const amount = plural(lag.lag_blocks, lag.class === 'incidents' ? 'change' : 'block');
  return lag.lag_seconds === 0 ? amount : `${formatDuration(lag.lag_seconds * 1000)}, ${amount}`;
}
