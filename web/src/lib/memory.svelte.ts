// What a tab remembers between pages: the time range, and the last query of each page.
// Links carry these, so an address alone still says what a page shows.
import type { ReadonlyURL } from '$app/state';
import { href, paramsOf, routePath } from './nav';
import { CLOSED_EVENT } from './search/url';
import { session } from './session.svelte';
import { MEMORY_KEY, readStored, writeStored } from './storage';

const PAGES_WITH_QUERY = ['/search', '/explore', '/traces'];
const HAS_RANGE = /^\/(search|explore|traces|traces\/services|dashboards\/[^/]+)$/;

interface Memory {
  user?: string;
  range: { from?: string; to?: string };
  queries: Record<string, string>;
}

let stored = $state.raw(readStored<Memory>('sessionStorage', MEMORY_KEY));

function current(): Memory {
  const user = session.user?.name;
  return stored && stored.user === user ? stored : { user, range: {}, queries: {} };
}

export function remember(url: ReadonlyURL): void {
  const path = routePath(url);
  if (!HAS_RANGE.test(path)) return;
  const memory = { ...current() };
  const from = url.searchParams.get('from');
  if (from) memory.range = { from, to: url.searchParams.get('to') || 'now' };
  if (PAGES_WITH_QUERY.includes(path)) {
    memory.queries = { ...memory.queries, [path]: `?${paramsOf(url)}` };
    if (!from) memory.range = {};
  }
  stored = memory;
  writeStored('sessionStorage', MEMORY_KEY, memory);
}

/** The parameters of the time range that was chosen last, if any. */
export const sharedRange = () => current().range;

/** A link to a page as it was left, with the shared time range. */
export function rememberedHref(path: string): string {
  if (!HAS_RANGE.test(path)) return href(path);
  return href(path + (current().queries[path] ?? ''), { ...CLOSED_EVENT, from: null, to: null, ...sharedRange() });
}
