// Loads the session before any page, and sends visitors without one to sign-in or setup.
import { href, isManualPage, isPublicPage, routePath, signInHref } from '#lib/nav.ts';
import { session } from '#lib/session.svelte.ts';
import { redirect } from '@sveltejs/kit';
import type { LayoutLoad } from './$types';

export const ssr = false;

export const load: LayoutLoad = async ({ url }) => {
  // A request that was refused leads to the sign-in page, so what is known of the session is outdated there.
  if (!session.state || routePath(url) === '/login') await session.refresh();
  if (!session.state || session.user || session.open || isPublicPage(url) || isManualPage(url)) return;
  redirect(307, session.needsSetup ? href('/setup') : signInHref(url));
};
