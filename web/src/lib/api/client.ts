// Requests to the node's HTTP API: path prefix, CSRF header, JSON and errors.
import { goto } from '$app/navigation';
import { busyUntil } from '#lib/busy.svelte.ts';
import { href, isPublicPage, signInHref, type Params } from '#lib/nav.ts';
import { errorFromResponse, isAbort, unreachable } from './error';

export interface Options {
  params?: Params;
  signal?: AbortSignal;
  headers?: Record<string, string>;
  /** A 401 is an answer to a form, such as a wrong password, and must not lead to the sign-in page. */
  keep401?: boolean;
}

/** A URL for commands that the user copies. */
export function absoluteUrl(path: string): string {
  return location.origin + href(path);
}

function csrfToken(): string | undefined {
  const cookie = (name: string) => document.cookie.match(`(?:^|; )${name}=([^;]+)`)?.[1];
  return cookie('__Host-vigil-csrf') ?? cookie('vigil-csrf');
}

/** The session cookie is hidden from scripts, but the CSRF cookie is set and cleared with it. */
export const hasSessionCookie = () => csrfToken() !== undefined;

let bearer: string | undefined;

/** Makes requests with a token instead of the session, as a wall display does. */
export function useToken(token: string | undefined): void {
  bearer = token;
}

/** Sends a request and throws an `ApiError` unless it succeeds. Strings and blobs are sent as they are. */
export async function request(method: string, path: string, body?: unknown, options: Options = {}): Promise<Response> {
  const headers = new Headers(options.headers);
  if (bearer) headers.set('Authorization', `Bearer ${bearer}`);
  const isRaw = body === undefined || typeof body === 'string' || body instanceof Blob;
  if (!isRaw) headers.set('Content-Type', 'application/json');
  const token = method === 'GET' ? undefined : csrfToken();
  if (token) headers.set('X-Vigil-CSRF', token);

  const init = { method, headers, body: isRaw ? body : JSON.stringify(body), signal: options.signal };
  const response = await fetch(href(path, options.params), init).catch((error: unknown) => {
    throw isAbort(error) || options.signal?.aborted ? error : unreachable();
  });
  if (response.ok) return response;

  const error = await errorFromResponse(response);
  if (error.status === 401 && !options.keep401 && !isPublicPage(location)) void goto(signInHref(location));
  throw error;
}

async function json<T>(method: string, path: string, body?: unknown, options?: Options): Promise<T> {
  const text = await (await request(method, path, body, options)).text();
  return text ? JSON.parse(text) : (undefined as T);
}

/** Whether a `get` makes the page busy is up to its `resource`, which knows a poll from a first load. */
export const api = {
  get: <T>(path: string, options?: Options) => json<T>('GET', path, undefined, options),
  delete: <T>(path: string, options?: Options) => busyUntil(json<T>('DELETE', path, undefined, options)),
  post: <T>(path: string, body?: unknown, options?: Options) => busyUntil(json<T>('POST', path, body, options)),
  put: <T>(path: string, body?: unknown, options?: Options) => busyUntil(json<T>('PUT', path, body, options)),
};
