// The fields of the form for each type of check, and the conversion between their texts and the document.

export type Content = Record<string, unknown>;

export interface FormField {
  key: string;
  /** Another key for the same setting, which wins if a document has both. */
  alias?: string;
  label: string;
  placeholder?: string;
  hint?: string;
  /** `list` has an item on each line, and `map` a name and a value. */
  shape?: 'list' | 'map' | 'text';
  /** The first is the default. */
  choices?: string[];
  /** Shown below "More options". */
  rare?: boolean;
}

const VERIFY: FormField = { key: 'verify', label: 'Verify the certificate', choices: ['true', 'false'], rare: true };

const timing = (interval: string): FormField[] => [
  { key: 'interval', label: 'Interval', placeholder: interval },
  { key: 'timeout', label: 'Timeout', placeholder: '10s' },
  {
    key: 'confirm',
    alias: 'for',
    label: 'Confirmation period',
    placeholder: '1m',
    hint: 'For how long a site must see it fail.',
  },
];

/** The first field of each type is its target. */
export const TYPES: Record<string, { label: string; fields: FormField[] }> = {
  http: {
    label: 'HTTP',
    fields: [
      { key: 'http', label: 'URL', placeholder: 'https://shop.example.com/health' },
      ...timing('30s'),
      { key: 'contains', label: 'Must contain', shape: 'list', hint: 'One text on each line.', rare: true },
      { key: 'lacks', label: 'Must not contain', shape: 'list', rare: true },
      { key: 'status', label: 'Status codes', shape: 'list', placeholder: '2xx', rare: true },
      { key: 'headers', label: 'Headers', shape: 'map', placeholder: 'Authorization: {secret: shop}', rare: true },
      { key: 'body', label: 'Body', shape: 'text', rare: true },
      {
        key: 'method',
        label: 'Method',
        choices: ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'OPTIONS'],
        rare: true,
      },
      { key: 'follow_redirects', label: 'Follow redirects', choices: ['true', 'false'], rare: true },
      VERIFY,
    ],
  },
  tcp: {
    label: 'TCP port',
    fields: [{ key: 'tcp', label: 'Host and port', placeholder: 'db.example.com:5432' }, ...timing('30s')],
  },
  ping: { label: 'Ping', fields: [{ key: 'ping', label: 'Host', placeholder: '192.0.2.1' }, ...timing('30s')] },
  dns: {
    label: 'DNS',
    fields: [
      { key: 'dns', label: 'Domain', placeholder: 'example.com' },
      { key: 'server', label: 'Name server', placeholder: '192.0.2.53' },
      {
        key: 'record',
        label: 'Record',
        choices: ['A', 'AAAA', 'CAA', 'CNAME', 'MX', 'NS', 'PTR', 'SOA', 'SRV', 'TXT'],
      },
      ...timing('30s'),
      { key: 'expect', label: 'Expected values', shape: 'list', hint: 'One on each line.', rare: true },
    ],
  },
  certificate: {
    label: 'Certificate',
    fields: [
      { key: 'certificate', label: 'Host', placeholder: 'shop.example.com:443' },
      { key: 'min_validity', label: 'Must be valid for', placeholder: '14d' },
      ...timing('1h'),
      VERIFY,
    ],
  },
  heartbeat: {
    label: 'Heartbeat of a job',
    fields: [
      { key: 'heartbeat', label: 'Period or cron expression', placeholder: '1h or 0 2 * * *' },
      { key: 'time_zone', label: 'Time zone of the expression', placeholder: 'UTC' },
      { key: 'grace', label: 'Grace time', placeholder: '5m', hint: 'How late a call may be.' },
      { key: 'for', label: 'Confirmation period', placeholder: '0s', rare: true },
    ],
  },
};

const COMMON: FormField[] = [
  { key: 'sites', label: 'Sites', shape: 'list', placeholder: 'All', hint: 'One on each line.', rare: true },
  { key: 'labels', label: 'Labels of its incidents', shape: 'map', placeholder: 'team: shop', rare: true },
  {
    key: 'keep_firing_for',
    label: 'Recovery period',
    placeholder: '3 probes, from 1m to 5m',
    hint: 'For how long it must be up to end its incident.',
    rare: true,
  },
  {
    key: 'flap_window',
    label: 'Flap window',
    placeholder: '5m',
    hint: 'A relapse within this time continues the incident.',
    rare: true,
  },
  { key: 'quorum', label: 'Sites that must agree', placeholder: 'A majority', rare: true },
  { key: 'severity', label: 'Severity', choices: ['high', 'critical', 'medium', 'low', 'informational'], rare: true },
];

export const fieldsOf = (type: string) => [...TYPES[type].fields, ...COMMON];

export const typeOf = (content: Content) => Object.keys(TYPES).find((type) => type in content) ?? 'http';

/** The key under which a document has a field. */
export const keyIn = (content: Content, { key, alias }: FormField) => (alias && alias in content ? alias : key);

export function toText({ shape, choices }: FormField, value: unknown): string {
  if (choices) return choices.find((choice) => choice.toLowerCase() === String(value).toLowerCase()) ?? choices[0];
  if (value == null) return '';
  if (shape !== 'map') return [value].flat().join('\n');
  const entries = Object.entries(value as Record<string, string | { secret: string }>);
  return entries.map(([name, it]) => `${name}: ${typeof it === 'object' ? `{secret: ${it.secret}}` : it}`).join('\n');
}

function fromText({ shape, choices }: FormField, text: string): unknown {
  if (!text.trim() || text === choices?.[0]) return undefined;
  if (shape === 'text') return text;
  if (!shape) return text === 'false' && choices ? false : text.trim();
  const lines = text.split('\n').filter((line) => line.trim());
  if (shape === 'list') return lines.map((line) => line.trim());
  return Object.fromEntries(
    lines.map((line) => {
      const [name, ...rest] = line.split(':');
      const value = rest.join(':').trim();
      const secret = /^\{\s*secret:\s*(\S+?)\s*\}$/.exec(value)?.[1];
      return [name.trim(), secret ? { secret } : value];
    }),
  );
}

/** The document for a form. A field that was not edited keeps its stored value exactly. */
export function toContent(type: string, stored: Content, edits: Record<string, string>): Content {
  const fields = [{ key: 'name', label: '' }, ...fieldsOf(type)];
  const values = fields.map((field) => [
    keyIn(stored, field),
    field.key in edits ? fromText(field, edits[field.key]) : stored[keyIn(stored, field)],
  ]);
  return Object.fromEntries(values.filter(([, value]) => value !== undefined));
}

/** An id for a name, such as `web-shop` for "Web shop". */
export const suggestId = (name: string) =>
  name
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '-')
    .replace(/^-|-$/g, '');
