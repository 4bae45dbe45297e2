// Which events of the audit log count as changes, and how they are worded.
import { text, truncate, type Row } from '#lib/search/row.ts';

/** By action: what was done, and the fields that name its object. */
const CHANGES: Record<string, [verb: string, ...fields: string[]]> = {
  'rule.import': ['Saved rule', 'rule.id'],
  'rule.edit': ['Edited rule', 'rule.id'],
  'rule.enable': ['Activated rule', 'rule.id'],
  'rule.disable': ['Deactivated rule', 'rule.id'],
  'rule.delete': ['Deleted rule', 'rule.id'],
  'document.save': ['Saved', 'document.kind', 'document.id'],
  'document.import': ['Imported', 'document.kind'],
  'document.activate': ['Activated', 'document.kind', 'document.id'],
  'document.deactivate': ['Deactivated', 'document.kind', 'document.id'],
  'document.rollback': ['Rolled back', 'document.kind', 'document.id'],
  'document.delete': ['Deleted', 'document.kind', 'document.id'],
  'dashboard.save': ['Saved dashboard', 'dashboard.id'],
  'dashboard.delete': ['Deleted dashboard', 'dashboard.id'],
  'fleet.rollback': ['Rolled back fleet settings', 'fleet.id'],
  'secret.set': ['Entered the secret', 'secret.name'],
  'secret.erase': ['Erased the secret', 'secret.name'],
  'silence.create': ['Created a silence'],
  'silence.expire': ['Ended a silence'],
  'oncall.override': ['Changed who is on call'],
  'oncall.swap': ['Swapped on-call shifts'],
  'peer.approve': ['Admitted node', 'peer.name'],
  'peer.remove': ['Removed node', 'peer.name'],
  'node.start': ['Started node', 'node.name'],
};

export const CHANGES_SCOPE = {
  q: `event.action:in(${Object.keys(CHANGES).join(', ')}) -error.code:*`,
  class: 'audit',
  from: '-7d',
};

/** A kind of document is named in the plural. */
const singular = (kind: string) =>
  kind
    .replace(/ies$/, 'y')
    .replace(/(?<=ch)es$|s$/, '')
    .replace('-', ' ');

/** An import names hundreds of rules in one event. */
const OBJECT_LENGTH_MAX = 60;

export function describeChange(row: Row): string {
  const action = String(row['event.action']);
  const [verb, ...fields] = CHANGES[action] ?? [action];
  const names = fields.flatMap((field) => text(row[field]) || []);
  const isOneDocument = names.length > 1;
  const object = isOneDocument ? `${singular(names[0])} ${names[1]}` : names.join();
  return `${verb} ${truncate(object, OBJECT_LENGTH_MAX)}`;
}
