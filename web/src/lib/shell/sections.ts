// The navigation, arranged by what people come to do: sections in the top bar, and the pages of each as tabs.
import type { Permission } from '#lib/session.svelte.ts';

export interface Destination {
  label: string;
  path: string;
  needs: Permission;
  /** The page of the manual about it, below `docs`. */
  guide: string;
  /** The key that follows `g` to go there. */
  key?: string;
  /** A section with many pages shows those of one group at a time. */
  group?: string;
  /** The URL parameters that it keeps when it is opened from another page that shares some. */
  shared?: string[];
}

export interface Section {
  label: string;
  pages: Destination[];
}

const TRACE_FILTER = ['from', 'to', 'service'];

const grouped = (group: string, pages: Destination[]) => pages.map((page) => ({ ...page, group }));

export const SECTIONS: Section[] = [
  {
    label: 'Home',
    pages: [
      { label: 'Home', path: '/', needs: 'read', guide: 'tutorials/first-steps#the-home-page', key: 'h' },
      { label: 'Get started', path: '/start', needs: 'operateAll', guide: 'tutorials/first-steps' },
    ],
  },
  {
    label: 'Explore',
    pages: [
      { label: 'Search', path: '/search', needs: 'read', guide: 'guides/web#search', key: 'e' },
      { label: 'Metrics', path: '/explore', needs: 'readMetrics', guide: 'guides/web#metrics', key: 'm' },
      {
        label: 'Traces',
        path: '/traces',
        needs: 'readTraces',
        guide: 'guides/web#traces',
        key: 't',
        shared: TRACE_FILTER,
      },
      {
        label: 'Service map',
        path: '/traces/services',
        needs: 'readTraces',
        guide: 'guides/web#the-service-map',
        shared: TRACE_FILTER,
      },
      { label: 'Cardinality', path: '/explore/cardinality', needs: 'readMetrics', guide: 'guides/metrics' },
    ],
  },
  {
    label: 'Dashboards',
    pages: [{ label: 'Dashboards', path: '/dashboards', needs: 'read', guide: 'guides/dashboards', key: 'd' }],
  },
  {
    label: 'Systems',
    pages: [
      { label: 'Services', path: '/services', needs: 'read', guide: 'guides/services-and-hosts' },
      { label: 'Hosts', path: '/hosts', needs: 'read', guide: 'guides/services-and-hosts' },
      { label: 'Assets', path: '/assets', needs: 'readIncidents', guide: 'guides/assets' },
    ],
  },
  {
    label: 'Incidents',
    pages: [
      { label: 'Incidents', path: '/incidents', needs: 'readIncidents', guide: 'guides/incidents', key: 'i' },
      { label: 'Silences', path: '/silences', needs: 'readIncidents', guide: 'guides/incidents' },
      { label: 'Actions', path: '/actions', needs: 'readActions', guide: 'guides/actions' },
      { label: 'Risk', path: '/risk', needs: 'readIncidents', guide: 'guides/assets' },
      { label: 'Weekly report', path: '/report', needs: 'readIncidents', guide: 'guides/patterns' },
      { label: 'On-call report', path: '/oncall/report', needs: 'readIncidents', guide: 'guides/oncall' },
    ],
  },
  {
    label: 'Alerting',
    pages: [
      { label: 'Rules', path: '/rules', needs: 'readAll', guide: 'guides/rules', key: 'r' },
      { label: 'Receivers', path: '/oncall/receivers', needs: 'operateAll', guide: 'guides/notifications' },
      { label: 'Routes', path: '/oncall/routes', needs: 'readAll', guide: 'guides/notifications' },
      { label: 'On-call', path: '/oncall', needs: 'readAll', guide: 'guides/oncall', key: 'o' },
      { label: 'Policies', path: '/oncall/policies', needs: 'readAll', guide: 'guides/oncall#escalation' },
      { label: 'Contacts', path: '/oncall/contacts', needs: 'read', guide: 'guides/oncall#contact-methods' },
      { label: 'Workflows', path: '/workflows', needs: 'operateAll', guide: 'guides/workflows' },
      { label: 'Runs', path: '/workflows/runs', needs: 'readIncidents', guide: 'guides/workflows' },
    ],
  },
  {
    label: 'Uptime',
    pages: [
      { label: 'Checks', path: '/checks', needs: 'readAll', guide: 'guides/uptime', key: 'u' },
      { label: 'Status pages', path: '/status-pages', needs: 'readAll', guide: 'guides/status-page' },
    ],
  },
  {
    label: 'Admin',
    pages: [
      ...grouped('Settings', [
        { label: 'Sources', path: '/settings', needs: 'operate', guide: 'guides/ingest' },
        { label: 'Targets', path: '/explore/targets', needs: 'operate', guide: 'guides/scraping' },
        { label: 'Scrubbing', path: '/settings/scrubbing', needs: 'operate', guide: 'guides/scrubbing' },
        { label: 'Fleet', path: '/settings/fleet', needs: 'operate', guide: 'operations/fleet' },
        { label: 'Notifications', path: '/settings/notifications', needs: 'operate', guide: 'guides/channels' },
        { label: 'Integrations', path: '/settings/integrations', needs: 'operate', guide: 'guides/web#integrations' },
        { label: 'Documents', path: '/documents', needs: 'operate', guide: 'guides/documents' },
      ]),
      ...grouped('Nodes', [
        { label: 'Members', path: '/sites', needs: 'operate', guide: 'operations/cluster', key: 's' },
        { label: 'Storage', path: '/sites/storage', needs: 'operate', guide: 'operations/retention' },
        { label: 'Privacy', path: '/sites/privacy', needs: 'operateAll', guide: 'operations/privacy' },
        { label: 'Integrity', path: '/sites/integrity', needs: 'operate', guide: 'operations/verify' },
      ]),
      ...grouped('People', [
        { label: 'Accounts', path: '/people', needs: 'admin', guide: 'operations/accounts', key: 'p' },
        { label: 'Groups', path: '/people/groups', needs: 'admin', guide: 'operations/accounts' },
        { label: 'Roles', path: '/people/roles', needs: 'admin', guide: 'operations/tokens' },
        { label: 'API tokens', path: '/people/tokens', needs: 'admin', guide: 'operations/tokens' },
        { label: 'Single sign-on', path: '/people/sso', needs: 'admin', guide: 'operations/single-sign-on' },
      ]),
    ],
  },
];

/** The guides of the pages that have no tab, by the first segment of their path. */
const OTHER_GUIDES = new Map([
  ['explain', 'guides/explain'],
  ['login', 'operations/accounts'],
  ['profile', 'operations/accounts'],
  ['setup', 'tutorials/first-steps'],
]);

/** The sections and pages that the user may open. */
export function allowedSections(user: { can(permission: Permission): boolean }): Section[] {
  return SECTIONS.map((section) => ({
    ...section,
    pages: section.pages.filter(({ needs }) => user.can(needs)),
  })).filter(({ pages }) => pages.length > 0);
}

/** The page that `path` is, or else the nearest one that it is below. */
export function destinationOf(path: string): Destination | undefined {
  const isWithin = (page: Destination) => `${path}/`.startsWith(`${page.path}/`);
  const candidates = SECTIONS.flatMap(({ pages }) => pages).filter(isWithin);
  return candidates.sort((a, b) => b.path.length - a.path.length)[0];
}

/** Where the manual describes the page at `path`. */
export function guidePath(path: string): string {
  const guide = destinationOf(path)?.guide ?? OTHER_GUIDES.get(path.split('/')[1]);
  return guide ? `/manual/${guide}` : '/manual';
}
