// Once a node has accounts, its setup continues on the guided path.
import { href, signInHref } from '#lib/nav.ts';
import { session } from '#lib/session.svelte.ts';
import { redirect } from '@sveltejs/kit';
import type { PageLoad } from './$types';

export const load: PageLoad = async ({ parent, url }) => {
  await parent();
  if (session.user) redirect(307, href('/start'));
  if (session.state?.has_users) redirect(307, signInHref(url));
};
