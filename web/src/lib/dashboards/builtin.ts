// The dashboards that ship with Vigil. Shippers name hosts, services and levels differently, so each has alternatives.
import { USUAL_FIELDS } from '$lib/search/row';
import { hosts } from './hosts';
import type { Dashboard, EventPanel } from './schema';

const { host: HOST, service: SERVICE, level: LEVEL } = USUAL_FIELDS;

const anyOf = (fields: string[], test: string) => `(${fields.map((field) => `${field}:${test}`).join(' OR ')})`;
const ERROR = anyOf(LEVEL, '(err* OR crit* OR fatal OR alert OR emerg* OR panic)');
const WARNING = anyOf(LEVEL, 'warn*');

/** Counts events by the first of `fields` that each has. Aggregating first keeps the formatting off the raw events. */
function countBy(fields: string[], column: string, buckets = ''): string {
  const [first, ...others] = fields;
  return [
    `stats by (${buckets}${fields.join(', ')}) count() as n`,
    ...others.map((field) => `format if (${first}:"") "<${field}>" as ${first}`),
    `stats by (${buckets}${first}) sum(n) as ${column}`,
  ].join('\n| ');
}
const top = (fields: string[], column: string) => `${countBy(fields, column)}\n| sort by (${column} desc) limit 8`;
const distinct = (fields: string[]) => `${countBy(fields, 'events')}\n| where ${fields[0]}:* | stats count() as n`;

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
  { name: 'host', fields: HOST },
  { name: 'service', fields: SERVICE },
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
    logs('Hosts', 'number', 3, `${FILTERS} | ${distinct(HOST)}`),
    logs('Services', 'number', 3, `${FILTERS} | ${distinct(SERVICE)}`),
    logs(
      'Events by severity',
      'column',
      12,
      `${FILTERS} | stats by (_time:$interval)\ncount() if ${ERROR} as error,\ncount() if (${WARNING} -${ERROR}) as warn,\ncount() as total\n| math total - error - warn as other | delete total`,
    ),
    logs('Busiest hosts', 'bar', 6, `${FILTERS} | ${top(HOST, 'events')}`),
    logs('Busiest services', 'bar', 6, `${FILTERS} | ${top(SERVICE, 'events')}`),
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
    logs('Errors by service', 'column', 6, `${ERRORS} | ${countBy(SERVICE, 'errors', '_time:$interval, ')}`),
    logs(
      'Error rate (% of events)',
      'line',
      6,
      `${FILTERS} | stats by (_time:$interval) count() if ${ERROR} as errors, count() as total\n| math round(100 * errors / total, 0.01) as percent | fields _time, percent`,
    ),
    logs(
      'Most frequent errors',
      'table',
      8,
      `${ERRORS}\n| format if (message:"") "<msg><body><log>" as message\n| collapse at message | top 20 by (message) hits as errors`,
    ),
    logs('Errors by host', 'bar', 4, `${ERRORS} | ${top(HOST, 'errors')}`),
    logs('Latest errors', 'logs', 12, ERRORS),
  ],
};

const TROUBLE = 'event.kind:=alert -event.action:="rule.match"';

const vigil: Dashboard = {
  version: 1,
  title: 'Vigil health',
  description: 'Vigil itself, across all sites: ingest, restarts, cluster problems, detections and access.',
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
    findings('Rules with the most matches', 'bar', 4, 'event.action:="rule.match" | top 8 by (rule.id)'),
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
  ['builtin:vigil', vigil],
]);
