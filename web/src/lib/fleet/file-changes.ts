// Finds the change of a node's own file that lifts a refusal.
//
// Refusals are recognized by their wording, because they come from the log, where members of any release write them.
import type { FleetFile } from '#lib/api/types.ts';

export type Change = { why: string; lines: string; setting: string; contains?: string };

/** Leaves out whatever YAML or a substitution could read as more than text, and what could hide in copied lines. */
const isPlain = (text: string) => /^[\p{L}\p{N} _./:@+-]+$/u.test(text);

function linesFor(setting: string, value: string): string {
  const [section, key] = setting.split('.');
  return `${section}:\n  ${key}: ${value}`;
}

function addItem(setting: string, item: string, why: string): Change {
  const written = /^[a-z]+$/.test(item) ? item : `'${item}'`;
  return { why, setting, contains: item, lines: linesFor(setting, `[${written}]`) };
}

const turnOn = (setting: string, why: string): Change => ({ why, setting, lines: linesFor(setting, 'true') });

function allowAddress(setting: string, address: string): Change {
  const network = `${address}/${address.includes(':') ? 128 : 32}`;
  return addItem(setting, network, `A node contacts ${address} only if its own file allows that.`);
}

function allowDirectory(path: string): Change {
  const [literal] = path.split(/[*?[]/);
  // Without a wildcard, the file alone is allowed, and nothing beside it.
  const allowed = literal === path ? path : literal.slice(0, literal.lastIndexOf('/'));
  return addItem('fleet.directories', allowed, `A node reads ${allowed} only if its own file allows that.`);
}

function declareSecret(section: string, name: string, value: string): Change {
  return {
    why: `The secret “${name}” can be kept in the node's own file. Replace the words in capitals.`,
    lines: `${section}:\n  secrets:\n    '${name}': ${value}`,
    setting: `${section}.secrets`,
    contains: name,
  };
}

export const DELEGATE_CHECKS = addItem(
  'fleet.delegate',
  'checks',
  'A node runs checks only if its own file allows that.',
);

export const DELEGATE_SECRETS = addItem(
  'fleet.delegate',
  'secrets',
  'A node uses secrets that are entered in the browser only if its own file allows that.',
);

const DELEGATE_SCRAPE = addItem(
  'fleet.delegate',
  'scrape',
  'With this, administrators can have a node scrape public, private and local addresses.',
);

// Denied, link-local and metadata addresses are closed on purpose, so no page suggests opening them.
const REFUSALS: [RegExp, (...found: string[]) => Change][] = [
  [
    /([\da-f.:]+) is not in this node's `((?:checks|scrape)\.allow)`/,
    (address, setting) => allowAddress(setting, address),
  ],
  [/runs no checks|no site runs this check/, () => DELEGATE_CHECKS],
  [/`fleet\.delegate` lacks `scrape`/, () => DELEGATE_SCRAPE],
  [/add `secrets` to `fleet\.delegate`/, () => DELEGATE_SECRETS],
  [/`(\/[^`]+)` is outside this node's `fleet\.directories`/, allowDirectory],
  [
    /`fleet\.host_events: true`/,
    () => turnOn('fleet.host_events', 'A node reports the events of its host only if it allows that.'),
  ],
  [
    /needs `fleet\.weaken_scrubbing: true`/,
    () => turnOn('fleet.weaken_scrubbing', 'With this, fleet settings can have a node store secrets unmasked.'),
  ],
  [
    /`([^`]+)`; add it to `checks\.secrets`/,
    (name) => addItem('checks.secrets', name, 'With this, every operator can use that secret in a check.'),
  ],
  [
    /call (\S+); add it to `alerts\.workflow_hosts`/,
    (host) => addItem('alerts.workflow_hosts', host, `Workflows call ${host} only if the node allows that.`),
  ],
  [/no secret `([^`]+)` in `fleet\.secrets`/, (name) => declareSecret('fleet', name, 'SECRET')],
  [
    /the secret `([^`]+)` below `alerts\.secrets`/,
    (name) => declareSecret('alerts', name, '{value: SECRET, hosts: [HOST]}'),
  ],
];

export function changeFor(problem: string): Change | undefined {
  for (const [wording, toChange] of REFUSALS) {
    const found = wording.exec(problem);
    if (!found) continue;
    const change = toChange(...found.slice(1));
    return change.contains === undefined || isPlain(change.contains) ? change : undefined;
  }
  return undefined;
}

/** Returns the nodes that need a change. If a name is that of a site and not of a node, any node may be meant. */
export function concerned(
  all: FleetFile[],
  { setting, contains }: Pick<Change, 'setting' | 'contains'>,
  names: string[] = [],
): FleetFile[] {
  const named = all.filter(({ name }) => names.includes(name));
  if (names.length && named.length >= names.length) return named;
  const subject = setting === 'fleet.delegate' ? contains : setting.split('.')[0];
  const isForFullMembers = ['checks', 'secrets', 'status_page'].includes(subject ?? '');
  return all.filter(({ restricted }) => !(restricted && isForFullMembers));
}
