// The built-in dashboards for nginx, SSH, PostgreSQL, Kubernetes and OpenTelemetry services.
import type { Dashboard, EventPanel, MetricPanel } from '#lib/dashboards/schema.ts';
import type { Unit } from '#lib/dashboards/units.ts';
import * as filters from './filters';

function panel(title: string, type: EventPanel['type'], width: number, query: string): EventPanel {
  return { title, type, query, class: 'logs', width };
}

const total = (title: string, events: string) => panel(title, 'number', 4, `${events} | stats count() as events`);

const overTime = (title: string, events: string, field: string) =>
  panel(title, 'column', 12, `${events} | stats by (_time:$interval, ${field}) count() as events`);

const ranking = (title: string, events: string, field: string) =>
  panel(title, 'bar', 6, `${events} | top 8 by (${field}) hits as events`);

const frequentMessages = (title: string, events: string) =>
  panel(title, 'table', 6, `${events} | collapse at message | top 10 by (message) hits as events`);

const latest = (title: string, events: string) => panel(title, 'logs', 12, events);

const HOST = { name: 'host', fields: ['host'] };

const REQUESTS = `$host ${filters.WEB_REQUESTS}`;
const FAILED_REQUESTS = `$host ${filters.WEB_FAILURES}`;

const nginx: Dashboard = {
  version: 1,
  title: 'nginx',
  description: 'Requests, failures and clients, from the logs of nginx and other web servers.',
  from: '-1h',
  variables: [HOST],
  panels: [
    total('Requests', REQUESTS),
    total('Server errors (5xx)', FAILED_REQUESTS),
    panel('Clients', 'number', 4, `${REQUESTS} | stats count_uniq(source.ip) as clients`),
    overTime('Requests by status', REQUESTS, 'http.response.status_code'),
    ranking('Busiest paths', REQUESTS, 'url.path'),
    ranking('Paths that fail', FAILED_REQUESTS, 'url.path'),
    ranking('Busiest clients', REQUESTS, 'source.ip'),
    frequentMessages('Error log', `$host ${filters.NGINX} level:>=warn`),
    latest('Latest server errors', FAILED_REQUESTS),
  ],
};

const LOGINS = `$host ${filters.SSH_LOGINS}`;
const FAILED_LOGINS = `$host ${filters.SSH_FAILURES}`;
// Only the last address of a line is real: an earlier one is a part of the user name.
const WITH_ADDRESS = 'extract_regexp ".* from (?P<address>[^ ]+) port " from message';

const ssh: Dashboard = {
  version: 1,
  title: 'SSH',
  description: 'Who logs in over SSH, and who tries in vain.',
  from: '-24h',
  variables: [HOST],
  panels: [
    total('Logins', LOGINS),
    total('Failures', FAILED_LOGINS),
    panel('Addresses that failed', 'number', 4, `${FAILED_LOGINS} | ${WITH_ADDRESS} | stats count_uniq(address) as n`),
    overTime('Failures by host', FAILED_LOGINS, 'host'),
    ranking('Failures by address', `${FAILED_LOGINS} | ${WITH_ADDRESS}`, 'address'),
    ranking('Logins by user', `${LOGINS} | extract " for <account> from " from message`, 'account'),
    latest('Latest logins', LOGINS),
  ],
};

const DATABASE = `$host ${filters.POSTGRESQL}`;
const DATABASE_ERRORS = `$host ${filters.POSTGRESQL_ERRORS}`;
const SLOW_STATEMENTS = `${DATABASE} message:~"duration: [0-9.]+ ms  "`;

const postgresql: Dashboard = {
  version: 1,
  title: 'PostgreSQL',
  description: 'Errors, deadlocks and, with log_min_duration_statement, slow statements, from the server’s log.',
  from: '-24h',
  variables: [HOST],
  panels: [
    total('Errors', DATABASE_ERRORS),
    total('Deadlocks', `${DATABASE_ERRORS} "deadlock detected"`),
    total('Slow statements', SLOW_STATEMENTS),
    overTime('Events by severity', DATABASE, 'level'),
    frequentMessages('Most frequent errors', DATABASE_ERRORS),
    frequentMessages('Most frequent slow statements', SLOW_STATEMENTS),
    latest('Latest errors', DATABASE_ERRORS),
  ],
};

const POD_EVENTS = `$namespace $pod ${filters.PODS}`;
const POD_ERRORS = `${POD_EVENTS} level:>=error`;

const kubernetes: Dashboard = {
  version: 1,
  title: 'Kubernetes',
  description: 'Which pods log the most, fail and crash.',
  from: '-1h',
  variables: [
    { name: 'namespace', fields: ['k8s.namespace.name'] },
    { name: 'pod', fields: ['k8s.pod.name'] },
  ],
  panels: [
    panel('Pods that log', 'number', 4, `${POD_EVENTS} | stats count_uniq(k8s.namespace.name, k8s.pod.name) as pods`),
    total('Errors', POD_ERRORS),
    total('Crashes', `$namespace $pod ${filters.POD_CRASHES}`),
    overTime('Events by namespace', POD_EVENTS, 'k8s.namespace.name'),
    ranking('Busiest pods', POD_EVENTS, 'k8s.pod.name'),
    ranking('Errors by pod', POD_ERRORS, 'k8s.pod.name'),
    latest('Latest errors', POD_ERRORS),
  ],
};

function byService(title: string, unit: Unit, query: string): MetricPanel {
  return { title, type: 'line', class: 'metrics', width: 6, unit, queries: [{ query, legend: '{{service}}' }] };
}

const { requests, failures, latencies } = filters.serviceRates('$__rate_interval');

const services: Dashboard = {
  version: 2,
  title: 'OpenTelemetry services',
  description: 'The requests, failures and response times of every service that sends traces.',
  from: '-1h',
  variables: [],
  panels: [
    byService('Requests', '1/s', requests),
    byService('Share that fails', 'ratio', `(${failures} or 0 * ${requests}) / (${requests} > 0)`),
    byService('Median response time', 'seconds', `histogram_quantile(0.5, ${latencies})`),
    byService('95th percentile of response time', 'seconds', `histogram_quantile(0.95, ${latencies})`),
  ],
};

export const packDashboards: [id: string, Dashboard][] = [
  ['builtin:nginx', nginx],
  ['builtin:ssh', ssh],
  ['builtin:postgresql', postgresql],
  ['builtin:kubernetes', kubernetes],
  ['builtin:services', services],
];
