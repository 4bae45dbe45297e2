// Leads to the setup on a new node, and past the home page for those who may not see its incidents.
import { href } from '#lib/nav.ts';
import { runQuery } from '#lib/search/query.ts';
import { session } from '#lib/session.svelte.ts';
import { redirect } from '@sveltejs/kit';
import type { PageLoad } from './$types';

/** Whether the node is in use without accounts, as in `vigil demo`. The top bar then still offers the setup. */
async function isOpenWithEvents(): Promise<boolean> {
  if (!session.open) return false;
  const answer = await runQuery({ q: '* | fields _time', limit: 1 }).catch(() => undefined);
  return Boolean(answer?.rows.length);
}

export const load: PageLoad = async ({ parent }) => {
  await parent();
  if (session.needsSetup && !(await isOpenWithEvents())) redirect(307, href('/setup'));
  if (session.user && !session.can('readIncidents')) redirect(307, href(session.can('read') ? '/search' : '/profile'));
};
