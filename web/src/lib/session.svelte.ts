// Who is signed in and what they may do. The layout loads this before any page renders.
import type * as Api from '#lib/api/types.ts';
import { api, request, toApiError, type ApiError } from './api';
import { hasSessionCookie } from './api/client';
import { href } from './nav';
import { forgetQueries } from './storage';

const READERS = ['reader', 'operator', 'admin'];
const OPERATORS = ['operator', 'admin'];
const ALL_EVENTS = ['logs', 'audit', 'findings'];

/** Each needs one of `roles`, and access to all of `classes`: without a filter, or with any after a `?`. */
const PERMISSIONS = {
  read: { roles: READERS, classes: [] },
  readLogs: { roles: READERS, classes: ['?logs'] },
  readAllLogs: { roles: READERS, classes: ['logs'] },
  readTraces: { roles: READERS, classes: ['?traces'] },
  readMetrics: { roles: READERS, classes: ['?metrics'] },
  readAllMetrics: { roles: READERS, classes: ['metrics'] },
  readIncidents: { roles: READERS, classes: ['logs', 'findings'] },
  readAudit: { roles: READERS, classes: ['?audit'] },
  readActions: { roles: READERS, classes: ALL_EVENTS },
  operate: { roles: OPERATORS, classes: [] },
  operateAll: { roles: OPERATORS, classes: ALL_EVENTS },
  admin: { roles: ['admin'], classes: [] },
};

export type Permission = keyof typeof PERMISSIONS | 'readAll';

/** `GET /v1/auth/state` */
export type AuthState = Api.AuthState;

/** `GET /v1/me` */
export type Me = Api.Me;

class Session {
  state = $state.raw<AuthState>();
  me = $state.raw<Me>();
  /** Why the last refresh failed. */
  error = $state.raw<ApiError>();
  /** The node's clock minus the browser's, in milliseconds. */
  clockOffset = 0;

  readonly user = $derived(this.me?.user);
  readonly node = $derived(this.state?.node ?? '');
  /** The node has no accounts or tokens yet, and lets this browser do everything. */
  readonly open = $derived(this.state?.anonymous_access ?? false);
  readonly needsSetup = $derived(this.state?.has_users === false);
  readonly #readsDocuments = $derived(this.me?.reads_documents ?? false);
  // A string, so that a refresh that changes nothing does not rerun what depends on permissions.
  readonly #rights = $derived(
    (this.me?.grants ?? [])
      .flatMap(({ role, classes, filter }) => [
        role,
        ...classes.map((name) => `${role}:?${name}`),
        ...(filter ? [] : classes.map((name) => `${role}:${name}`)),
      ])
      .join(),
  );

  can(permission: Permission): boolean {
    // The classes alone do not tell, because clusters of earlier releases also demand `audit`.
    if (permission === 'readAll') return this.open || this.#readsDocuments;
    const { roles, classes } = PERMISSIONS[permission];
    const has = (suffix: string) => roles.some((role) => this.#rights.includes(role + suffix));
    return this.open || (has('') && classes.every((name) => has(`:${name}`)));
  }

  refresh = async (): Promise<void> => {
    try {
      [this.state, this.me] = await Promise.all([api.get<AuthState>('/v1/auth/state'), this.#loadUser()]);
      this.error = undefined;
    } catch (error) {
      this.error = toApiError(error);
    }
  };

  async #loadUser(): Promise<Me | undefined> {
    // Asking without a session would write a refusal to the audit log.
    if (!hasSessionCookie()) return undefined;
    try {
      const response = await request('GET', '/v1/me', undefined, { keep401: true });
      this.clockOffset = Date.parse(response.headers.get('Date') ?? '') - Date.now() || 0;
      return await response.json();
    } catch (error) {
      if ([401, 403].includes(toApiError(error).status)) return undefined;
      throw error;
    }
  }

  renew = async (): Promise<void> => {
    await api.post('/v1/auth/renew');
    await this.refresh();
  };

  signOut = async (): Promise<void> => {
    await api.post('/v1/auth/logout');
    forgetQueries();
    // A full page load drops everything that this user has seen.
    location.assign(href('/login'));
  };
}

export const session = new Session();
