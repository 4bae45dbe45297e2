// What to run or configure so that a sender delivers its first event to this node.

export type Target = {
  /** The node's address with its path prefix, without a trailing slash. */
  url: string;
  token: string;
  /** The sockets of enabled syslog sources, as `udp://0.0.0.0:514`. */
  syslog: string[];
  /** The node serves a certificate that it made itself; senders need a copy of `tls.crt`. */
  selfSigned: boolean;
  configFile: string;
};
export type Snippet = { label: string; instruction: string; code: string };

const lines = (...items: (string | false)[]) => items.filter((item) => item !== false).join('\n');
const hostOf = (url: URL) => url.hostname.replace(/^\[|\]$/g, '');

const curl = ({ url, token, selfSigned }: Target): Snippet[] => [
  {
    label: 'curl command',
    instruction: 'Run this in a terminal.',
    code: lines(
      `curl ${url}/v1/ingest \\`,
      selfSigned && '  --cacert tls.crt \\',
      `  -H 'Authorization: Bearer ${token}' \\`,
      `  -H 'Content-Type: application/x-ndjson' \\`,
      `  -d '{"level":"error","host":"web-1","message":"Hello from curl"}'`,
    ),
  },
];

const vector = ({ url, token, selfSigned }: Target): Snippet[] => [
  {
    label: 'Vector configuration',
    instruction: 'Save as vigil.toml and run “echo hello | vector --config vigil.toml”, or add the sink to your own.',
    code: lines(
      '[sources.in]',
      'type = "stdin"',
      '',
      '[sinks.vigil]',
      'type = "elasticsearch"',
      'inputs = ["in"]',
      `endpoints = ["${url}"]`,
      `auth = { strategy = "basic", user = "vector", password = "${token}" }`,
      'request_retry_partial = true',
      selfSigned && 'tls.ca_file = "tls.crt"',
    ),
  },
];

function fluentBit({ url, token, selfSigned }: Target): Snippet[] {
  const address = new URL(url);
  const https = address.protocol === 'https:';
  const code = lines(
    '[INPUT]',
    '    Name               dummy',
    '    Dummy              {"message":"Hello from Fluent Bit"}',
    '    Samples            1',
    '',
    '[OUTPUT]',
    '    Name               es',
    '    Match              *',
    `    Host               ${hostOf(address)}`,
    `    Port               ${address.port || (https ? 443 : 80)}`,
    address.pathname !== '/' && `    Path               ${address.pathname}`,
    https && '    tls                On',
    selfSigned && '    tls.ca_file        tls.crt',
    '    HTTP_User          fluentbit',
    `    HTTP_Passwd        ${token}`,
    '    Suppress_Type_Name On',
  );
  const instruction = 'Save as vigil.conf and run “fluent-bit -c vigil.conf”, or add the output to your own.';
  return [{ label: 'Fluent Bit configuration', instruction, code }];
}

const openTelemetry = ({ url, token, selfSigned }: Target): Snippet[] => [
  {
    label: 'OpenTelemetry environment',
    instruction: 'For an application with an OpenTelemetry SDK, set these before you start it.',
    code: lines(
      'export OTEL_SERVICE_NAME=my-service',
      `export OTEL_EXPORTER_OTLP_ENDPOINT=${url}`,
      'export OTEL_EXPORTER_OTLP_PROTOCOL=http/protobuf',
      `export OTEL_EXPORTER_OTLP_HEADERS="Authorization=Bearer%20${token}"`,
      selfSigned && 'export OTEL_EXPORTER_OTLP_CERTIFICATE=tls.crt',
      'export OTEL_LOGS_EXPORTER=otlp OTEL_METRICS_EXPORTER=otlp OTEL_TRACES_EXPORTER=otlp',
    ),
  },
  {
    label: 'Collector configuration',
    instruction: 'For a Collector, add this exporter to its pipelines.',
    code: lines(
      'exporters:',
      '  otlp_http/vigil:',
      `    endpoint: ${url}`,
      `    headers: { Authorization: Bearer ${token} }`,
      selfSigned && '    tls: { ca_file: tls.crt }',
      'service:',
      '  pipelines:',
      '    logs: { receivers: [otlp], exporters: [otlp_http/vigil] }',
      '    traces: { receivers: [otlp], exporters: [otlp_http/vigil] }',
      '    metrics: { receivers: [otlp], exporters: [otlp_http/vigil] }',
    ),
  },
];

function syslog({ url, syslog: sockets, configFile }: Target): Snippet[] {
  const host = hostOf(new URL(url));
  const open = sockets.find((socket) => /^(udp|tcp):/.test(socket));
  // Syslog has no authentication, so a node that is used locally keeps the port local, too.
  const socket = open ?? `udp://${['localhost', '127.0.0.1', '::1'].includes(host) ? '127.0.0.1' : '0.0.0.0'}:5514`;
  const [, protocol, bound = '', port] = /^(\w+):\/\/\[?(.*?)\]?:(\d+)$/.exec(socket) ?? [];
  const server = ['0.0.0.0', '::'].includes(bound) ? host : bound;
  const send = {
    label: 'logger command',
    instruction: open
      ? `This node listens for syslog on ${open}. Run this in a terminal.`
      : 'Then run this in a terminal.',
    code: `logger --server ${server} --port ${port} --${protocol} --tag demo 'Hello from syslog'`,
  };
  const configure = {
    label: 'Syslog source',
    instruction: `Syslog needs a port of its own and takes no token. Open one with “Add source” under Sources, or add this to ${configFile}.`,
    code: lines('sources:', '  syslog:', `    listen: [${socket}]`),
  };
  return open ? [send] : [configure, send];
}

export const SENDERS = [
  { id: 'curl', label: 'curl', snippets: curl },
  { id: 'vector', label: 'Vector', snippets: vector },
  { id: 'fluent-bit', label: 'Fluent Bit', snippets: fluentBit },
  { id: 'otel', label: 'OpenTelemetry', snippets: openTelemetry },
  { id: 'syslog', label: 'syslog', snippets: syslog },
];
