// What the command palette finds besides commands. This file and its lists are loaded once something is typed.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { builtins } from '#lib/dashboards/builtin.ts';
import { listDashboards } from '#lib/dashboards/store.ts';
import { listEntities } from '#lib/entities/api.ts';
import { entityPath, type EntityKind } from '#lib/entities/paths.ts';
import { readManual } from '#lib/manual/api.ts';
import { headingsOf, settingsOf } from '#lib/manual/outline.ts';
import { rulePath } from '#lib/rules/api.ts';
import { session, type Permission } from '#lib/session.svelte.ts';
import { allowedSections } from './sections';

export interface Entry {
  label: string;
  path: string;
  /** Further words by which it is found. */
  words?: string;
}

export interface Listing {
  entries: Entry[];
  isPartial?: boolean;
}

export interface Source {
  /** What one entry is called. */
  kind: string;
  /** What all of them are called within a sentence. */
  name: string;
  needs?: Permission;
  /** Almost any word is in the manual, so its entries come after the search for events. */
  isReference?: boolean;
  load(signal: AbortSignal): Promise<Listing>;
}

/** Long enough to find a host that has gone silent overnight. */
const SEEN_WITHIN_MS = 24 * 3_600_000;

/** What people look for on pages that have another name. */
const TASKS: Entry[] = [
  { label: 'Logs', path: '/search' },
  { label: 'Retention and legal holds', path: '/sites/storage' },
  { label: 'Erase personal data', path: '/sites/privacy', words: 'erasure gdpr' },
  { label: 'Invite a user', path: '/people', words: 'users' },
  { label: 'Add a node', path: '/sites', words: 'sites cluster invite' },
  { label: 'Connect Slack, email or a phone', path: '/oncall/receivers', words: 'webhook pagerduty ntfy sms' },
  { label: 'On-call schedules', path: '/oncall', words: 'oncall rotation' },
  { label: 'Escalation policies', path: '/oncall/policies' },
  { label: 'Scrape Prometheus targets', path: '/explore/targets', words: 'scraping' },
  { label: 'OpenID Connect and LDAP', path: '/people/sso', words: 'sso oidc' },
];

async function tasks(): Promise<Listing> {
  const allowed = allowedSections(session).flatMap(({ pages }) => pages.map(({ path }) => path));
  return { entries: TASKS.filter(({ path }) => allowed.includes(path)) };
}

async function dashboards(signal: AbortSignal): Promise<Listing> {
  const stored = await listDashboards(signal);
  const builtIn = [...builtins].map(([id, { title }]) => ({ id, title }));
  const entries = [...stored, ...builtIn].map(({ id, title }) => ({ label: title || id, path: `/dashboards/${id}` }));
  return { entries };
}

async function rules(signal: AbortSignal): Promise<Listing> {
  const list = await api.get<Api.RuleList>('/v1/rules', { signal });
  const existing = list.rules.filter(({ state }) => state !== 'deleted');
  return { entries: existing.map(({ id, title }) => ({ label: title || id, path: rulePath(id), words: id })) };
}

async function entities(kind: EntityKind, signal: AbortSignal): Promise<Listing> {
  const to = Date.now();
  const { items, answers } = await listEntities(kind, { from: to - SEEN_WITHIN_MS, to }, signal);
  return {
    entries: items.map(({ name }) => ({ label: name, path: entityPath(kind, name) })),
    isPartial: answers.some(({ complete }) => !complete),
  };
}

const settings = async (signal: AbortSignal) => ({
  entries: settingsOf(await readManual('reference/settings.md', signal)),
});
const manual = async (signal: AbortSignal) => ({ entries: headingsOf(await readManual('outline.txt', signal)) });

const SOURCES: Source[] = [
  { kind: 'Page', name: 'pages', load: tasks },
  { kind: 'Dashboard', name: 'dashboards', needs: 'read', load: dashboards },
  { kind: 'Service', name: 'services', needs: 'read', load: (signal) => entities('service', signal) },
  { kind: 'Host', name: 'hosts', needs: 'read', load: (signal) => entities('host', signal) },
  { kind: 'Rule', name: 'rules', needs: 'readAll', load: rules },
  { kind: 'Setting', name: 'settings', needs: 'operate', isReference: true, load: settings },
  { kind: 'Manual', name: 'parts of the manual', isReference: true, load: manual },
];

export const allowedSources = () => SOURCES.filter(({ needs }) => !needs || session.can(needs));
