// The navigation: sections in the top bar, and the pages of each as tabs.
import { session, type Permission } from '$lib/session.svelte';

export interface Destination {
  label: string;
  path: string;
  needs: Permission;
  /** The key that follows `g` to go there. */
  key?: string;
}

export interface Section {
  label: string;
  pages: Destination[];
  /** The URL parameters that carry over from one of its tabs to another. */
  shared?: string[];
}

const SECTIONS: Section[] = [
  { label: 'Search', pages: [{ label: 'Search', path: '/search', needs: 'read', key: 'e' }] },
  {
    label: 'Metrics',
    pages: [
      { label: 'Explore', path: '/explore', needs: 'readMetrics', key: 'm' },
      { label: 'Cardinality', path: '/explore/cardinality', needs: 'readMetrics' },
      { label: 'Targets', path: '/explore/targets', needs: 'operate' },
    ],
  },
  {
    label: 'Traces',
    shared: ['from', 'to', 'service'],
    pages: [
      { label: 'Traces', path: '/traces', needs: 'readTraces', key: 't' },
      { label: 'Services', path: '/traces/services', needs: 'readTraces' },
    ],
  },
  {
    label: 'Incidents',
    pages: [
      { label: 'Incidents', path: '/incidents', needs: 'readIncidents', key: 'i' },
      { label: 'Actions', path: '/actions', needs: 'readActions' },
      { label: 'Silences', path: '/silences', needs: 'readIncidents' },
      { label: 'Risk', path: '/risk', needs: 'readIncidents' },
      { label: 'Assets', path: '/assets', needs: 'readIncidents' },
      { label: 'Weekly report', path: '/report', needs: 'readIncidents' },
      { label: 'Rules', path: '/rules', needs: 'readAll', key: 'r' },
      { label: 'Workflows', path: '/workflows', needs: 'operateAll' },
      { label: 'Runs', path: '/workflows/runs', needs: 'readIncidents' },
    ],
  },
  {
    label: 'On-call',
    pages: [
      { label: 'Schedules', path: '/oncall', needs: 'readAll', key: 'o' },
      { label: 'Policies', path: '/oncall/policies', needs: 'readAll' },
      { label: 'Contacts', path: '/oncall/contacts', needs: 'read' },
      { label: 'Routes', path: '/oncall/routes', needs: 'readAll' },
      { label: 'Receivers', path: '/oncall/receivers', needs: 'operateAll' },
      { label: 'Report', path: '/oncall/report', needs: 'readIncidents' },
    ],
  },
  {
    label: 'Uptime',
    pages: [
      { label: 'Checks', path: '/checks', needs: 'readAll', key: 'u' },
      { label: 'Status pages', path: '/status-pages', needs: 'readAll' },
    ],
  },
  { label: 'Dashboards', pages: [{ label: 'Dashboards', path: '/dashboards', needs: 'read', key: 'd' }] },
  {
    label: 'Sites',
    pages: [
      { label: 'Members', path: '/sites', needs: 'operate', key: 's' },
      { label: 'Storage', path: '/sites/storage', needs: 'operate' },
      { label: 'Privacy', path: '/sites/privacy', needs: 'operateAll' },
      { label: 'Integrity', path: '/sites/integrity', needs: 'operate' },
    ],
  },
  {
    label: 'People',
    pages: [
      { label: 'Accounts', path: '/people', needs: 'admin', key: 'p' },
      { label: 'Groups', path: '/people/groups', needs: 'admin' },
      { label: 'Roles', path: '/people/roles', needs: 'admin' },
      { label: 'API tokens', path: '/people/tokens', needs: 'admin' },
      { label: 'Single sign-on', path: '/people/sso', needs: 'admin' },
    ],
  },
  {
    label: 'Settings',
    pages: [
      { label: 'Sources', path: '/settings', needs: 'operate' },
      { label: 'Scrubbing', path: '/settings/scrubbing', needs: 'operate' },
      { label: 'Fleet', path: '/settings/fleet', needs: 'operate' },
      { label: 'Notifications', path: '/settings/notifications', needs: 'operate' },
      { label: 'Integrations', path: '/settings/integrations', needs: 'operate' },
      { label: 'Documents', path: '/documents', needs: 'operate' },
    ],
  },
];

/** The sections and pages that the user may open. */
export function allowedSections(): Section[] {
  return SECTIONS.map((section) => ({
    ...section,
    pages: section.pages.filter(({ needs }) => session.can(needs)),
  })).filter(({ pages }) => pages.length > 0);
}

/** The page of a section that `path` is, or is below. */
export function currentPage(section: Section, path: string): Destination | undefined {
  return section.pages.findLast((page) => `${path}/`.startsWith(`${page.path}/`));
}
