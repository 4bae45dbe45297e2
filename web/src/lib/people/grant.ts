// Roles and their scopes, and the conversion between a form and the API.
import type { Grant } from './api';

export const ROLES = [
  { value: 'reader', label: 'Reader', description: 'Searches events and views incidents, rules and dashboards.' },
  { value: 'writer', label: 'Writer', description: 'Sends events and can read nothing. Meant for log shippers.' },
  {
    value: 'operator',
    label: 'Operator',
    description:
      'Reads and sends events, handles incidents, edits rules and dashboards, and sees the state of all nodes.',
  },
  {
    value: 'admin',
    label: 'Admin',
    description: 'Does everything, including managing people, tokens, nodes and erasures.',
  },
];

/** What a role covers when no scope is given. */
const DEFAULT_CLASSES = ['logs', 'metrics', 'traces', 'audit', 'findings'];

/** The same for a reader, unless an earlier release has set the cluster up. */
const READER_CLASSES = DEFAULT_CLASSES.filter((name) => name !== 'audit');

export function hasScope({ role, classes, filter }: Grant): boolean {
  const hasExactly = (usual: string[]) => classes.toSorted().join() === usual.toSorted().join();
  return filter !== '' || !(hasExactly(DEFAULT_CLASSES) || (role === 'reader' && hasExactly(READER_CLASSES)));
}

/** An admin could lift any limit, and a writer reads nothing. */
export const takesScope = (role: string) => role === 'reader' || role === 'operator';

export type GrantDraft = {
  role: string;
  limited: boolean;
  classes: string[];
  filter: string;
  /** The classes of a reader without a scope, so that saving neither gives nor takes the audit log. */
  readerClasses?: string[];
};

export function toDraft(grant: Grant | null, role = 'none'): GrantDraft {
  const readerClasses = grant?.role === 'reader' ? [...grant.classes] : undefined;
  return grant && hasScope(grant)
    ? { role: grant.role, limited: true, classes: [...grant.classes], filter: grant.filter }
    : { role: grant?.role ?? role, limited: false, classes: ['logs'], filter: '', readerClasses };
}

export function toRequest({ role, limited, classes, filter, readerClasses }: GrantDraft) {
  if (limited && takesScope(role)) return { role, classes, filter };
  return role === 'reader' && readerClasses ? { role, classes: readerClasses } : { role };
}
