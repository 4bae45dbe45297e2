// The searches that the user has run in this browser, newest first.
import { session } from '#lib/session.svelte.ts';
import { HISTORY_KEY, readStored, writeStored } from '#lib/storage.ts';
import type { Scope } from './query';

const ENTRIES_MAX = 100;

export interface PastSearch extends Required<Scope> {
  at: number;
}

export function readHistory(): PastSearch[] {
  const stored = readStored<{ user?: string; searches: PastSearch[] }>('localStorage', HISTORY_KEY);
  return stored && stored.user === session.user?.name ? stored.searches : [];
}

function write(searches: PastSearch[]) {
  writeStored('localStorage', HISTORY_KEY, { user: session.user?.name, searches: searches.slice(0, ENTRIES_MAX) });
}

const allBut = (search: Scope) => readHistory().filter((past) => past.q !== search.q || past.class !== search.class);

export function addToHistory({ q, from, to, class: eventClass }: Required<Scope>): void {
  const search = { q: q.trim(), from, to, class: eventClass, at: Date.now() };
  if (search.q && search.q !== '*') write([search, ...allBut(search)]);
}

export const removeFromHistory = (search: Scope) => write(allBut(search));

export const clearHistory = () => write([]);
