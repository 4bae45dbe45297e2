// Links and navigation that work under a path prefix. Paths in the code never include the prefix.
import { goto, type GotoOptions } from '$app/navigation';
import { match, resolve } from '$app/paths';
import { onMount } from 'svelte';

/** Query parameters. Null, undefined and empty values are left out; a list repeats the parameter. */
export type Params = Record<string, string | number | boolean | string[] | null | undefined>;

type Address = Pick<URL, 'pathname' | 'search' | 'hash'>;

/** The path prefix, without a slash at its end. */
const base = resolve('/').slice(0, -1);

/** Proxies commonly refuse addresses over 8 KB. A longer search has its query in the fragment, which is not sent. */
const SEARCH_BYTES_MAX = 6000;

const queryFragment = ({ hash }: Address) => (hash.startsWith('#q=') ? hash : '');

/** The parameters of a page, including a query in the fragment. */
export const paramsOf = (url: Address) => new URLSearchParams(`${url.search}&${queryFragment(url).slice(1)}`);

/** The path of a page with its parameters. */
export const pagePath = (url: Address) => routePath(url) + url.search + queryFragment(url);

function withParams(path: string, params: Params): string {
  const url = new URL(`http://localhost${path}`);
  if (queryFragment(url)) {
    url.search = String(paramsOf(url));
    url.hash = '';
  }
  for (const [name, value] of Object.entries(params)) {
    url.searchParams.delete(name);
    for (const item of [value ?? ''].flat()) if (item !== '') url.searchParams.append(name, String(item));
  }
  const q = url.searchParams.get('q');
  if (q && url.pathname === '/search' && url.search.length > SEARCH_BYTES_MAX) {
    url.searchParams.delete('q');
    url.hash = String(new URLSearchParams({ q }));
  }
  return url.pathname + url.search + url.hash;
}

export function href(path: string, params?: Params): string {
  return base + (params ? withParams(path, params) : path);
}

/** Like `goto`, which rejects an address without a page. The browser loads that, and shows "Page not found". */
export async function visit(url: string | URL, options?: GotoOptions): Promise<void> {
  if (await match(url)) return goto(url, options);
  if (options?.replace) location.replace(url);
  else location.assign(url);
}

export function navigate(path: string, params?: Params, options?: GotoOptions): Promise<void> {
  return visit(href(path, params), options);
}

export function routePath(url: { pathname: string }): string {
  return url.pathname.slice(base.length) || '/';
}

/** Changes parameters of the current page, keeping focus and scroll position. */
export function setParams(params: Params, { replace = false } = {}): Promise<void> {
  return navigate(pagePath(location), params, { replace, reset: false });
}

/** `next` if it is a path of this application, else the start page. */
export function safeNext(next: string | null | undefined): string {
  // Dot segments and backslashes could leave the path prefix, and `/v1` is the API.
  const isPage = /^(?!\/v1\/)(?:\/(?:[\w:~-]|%(?!2e))[\w:~%.-]*)+(?:(?:\?|#q=)[^\t\n\r]*)?$/i;
  return next && isPage.test(next) ? next : '/';
}

/** Pages that are shown without navigation and without a session. */
export function isPublicPage(url: { pathname: string }): boolean {
  return /^\/(login|setup|dashboards\/[^/]+\/wall)(\/|$)/.test(routePath(url));
}

/** The manual needs no session, since it also explains how to get one. */
export const isManualPage = (url: { pathname: string }) => /^\/manual(\/|$)/.test(routePath(url));

const drafts = new Set<() => Params>();

/** Keeps unsent input across a sign-in by adding it to the return URL. Call during component initialization. */
export function keepOnSignIn(draft: () => Params): void {
  onMount(() => {
    drafts.add(draft);
    return () => drafts.delete(draft);
  });
}

/** The sign-in page, set to return to `url`. */
export function signInHref(url: Address): string {
  const next = [...drafts].reduce((path, draft) => withParams(path, draft()), pagePath(url));
  return href('/login', { next: next === '/' ? null : next });
}
