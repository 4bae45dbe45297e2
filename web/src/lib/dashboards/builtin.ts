// The dashboards that ship with Vigil.
import { packDashboards } from '#lib/packs/dashboards.ts';
import { flows } from './flows';
import { hosts } from './hosts';
import type { Dashboard, EventPanel } from './schema';

const ERROR = '(level:>=error)';

const top = (field: string, column: string) =>
  `stats by (${field}) count() as ${column} | sort by (${column} desc) limit 8`;
const distinct = (field: string) => `stats count_uniq(${field}) as n`;

const panelsOf =
  (eventClass: EventPanel['class']) =>
  (title: string, type: EventPanel['type'], width: number, query: string): EventPanel => ({
    title,
    type,
    query,
    class: eventClass,
    width,
  });
const [logs, audit, findings] = [panelsOf('logs'), panelsOf('audit'), panelsOf('findings')];

const FILTERS = '$host $service $text';
const ERRORS = `${FILTERS} ${ERROR}`;
const COUNT = 'stats count() as events';
const variables = [
  { name: 'host', fields: ['host'] },
  { name: 'service', fields: ['service'] },
  { name: 'text', fields: [] },
];

const overview: Dashboard = {
  version: 1,
  title: 'Log overview',
  description: 'How many events arrive, how severe they are and where they come from.',
  from: '-1h',
  variables,
  panels: [
    logs('Events', 'number', 3, `${FILTERS} | ${COUNT}`),
    logs('Errors', 'number', 3, `${ERRORS} | ${COUNT}`),
    logs('Hosts', 'number', 3, `${FILTERS} | ${distinct('host')}`),
    logs('Services', 'number', 3, `${FILTERS} | ${distinct('service')}`),
    logs(
      'Events by severity',
      'column',
      12,
      `${FILTERS} | stats by (_time:$interval)\ncount() if ${ERROR} as error,\ncount() if (level:warn) as warn,\ncount() if (-${ERROR} -level:warn) as other`,
    ),
    logs('Busiest hosts', 'bar', 6, `${FILTERS} | ${top('host', 'events')}`),
    logs('Busiest services', 'bar', 6, `${FILTERS} | ${top('service', 'events')}`),
    logs('Latest events', 'logs', 12, FILTERS),
  ],
};

const errors: Dashboard = {
  version: 1,
  title: 'Errors',
  description: 'Which errors occur, where, and whether their share is growing.',
  from: '-1h',
  variables,
  panels: [
    logs('Errors by service', 'column', 6, `${ERRORS} | stats by (_time:$interval, service) count() as errors`),
    logs(
      'Error rate (% of events)',
      'line',
      6,
      `${FILTERS} | stats by (_time:$interval) count() if ${ERROR} as errors, count() as total\n| math round(100 * errors / total, 0.01) as percent | fields _time, percent`,
    ),
    logs('Most frequent errors', 'table', 8, `${ERRORS} | collapse at message | top 20 by (message) hits as errors`),
    logs('Errors by host', 'bar', 4, `${ERRORS} | ${top('host', 'errors')}`),
    logs('Latest errors', 'logs', 12, ERRORS),
  ],
};

const TROUBLE = 'event.kind:=alert -event.action:="rule.match"';

const vigil: Dashboard = {
  version: 1,
  title: 'Vigil health',
  description: 'Vigil itself, across all nodes: ingest, restarts, cluster problems, detections and access.',
  from: '-24h',
  variables: [],
  panels: [
    logs('Events stored', 'number', 3, `* | ${COUNT}`),
    logs('Parse errors', 'number', 3, `parse_error:* | ${COUNT}`),
    audit('Node starts', 'number', 3, `event.action:="node.start" | ${COUNT}`),
    audit('Refused requests', 'number', 3, `event.action:="access.refuse" | ${COUNT}`),
    logs('Events per second', 'line', 6, '* | stats by (_time:$interval) rate() as events'),
    audit(
      'Audit events by action',
      'column',
      6,
      'event.outcome:* | stats by (_time:$interval, event.action) count() as events',
    ),
    findings(
      'Cluster problems',
      'table',
      8,
      `${TROUBLE} | stats by (message) count() as reports, max(_time) as latest | sort by (latest desc)`,
    ),
    findings('Rules with the most matches', 'bar', 4, 'event.action:="rule.match" | top 8 by (message)'),
    audit(
      'Last start of each node',
      'table',
      6,
      'event.action:="node.start" | stats by (node.name) last(vigil.version) as version, max(_time) as started | sort by (node.name)',
    ),
    audit('Failed and refused actions', 'table', 6, 'error.code:* | top 10 by (event.action, error.code, source.ip)'),
  ],
};

/** By ID. The colon is not allowed in the IDs of stored dashboards, so they cannot collide. */
export const builtins = new Map([
  ['builtin:overview', overview],
  ['builtin:errors', errors],
  ['builtin:hosts', hosts],
  ...packDashboards,
  ['builtin:flows', flows],
  ['builtin:vigil', vigil],
]);

/** Returns a built-in dashboard, without the panels of the audit log for those who would only see refusals there. */
export function builtinFor(id: string, readsAudit: boolean): Dashboard | undefined {
  const dashboard = builtins.get(id);
  if (!dashboard || readsAudit) return dashboard;
  return { ...dashboard, panels: dashboard.panels.filter((panel) => panel.class !== 'audit') };
}
