// The lists from which forms offer names, and the pages that add to them.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { listDocuments } from '#lib/documents/api.ts';
import { session } from '#lib/session.svelte.ts';
import type { ListName } from './schema';

export type Choice = { value: string; label: string };

interface List {
  load(): Promise<Choice[]>;
  create?: { label: string; path: string; needs: 'admin' | 'operateAll' };
}

const named = (names: string[]) => [...new Set(names)].map((name) => ({ value: name, label: name }));
const nameOf = ({ name }: { name: string }) => name;

async function documents(kind: string): Promise<Choice[]> {
  const all = await listDocuments(kind);
  return all.map(({ id, title, state }) => {
    const isClear = title && all.every((other) => other.id === id || other.title !== title);
    return { value: id, label: (isClear ? title : id) + (state === 'off' ? ' (not active)' : '') };
  });
}

async function sites(): Promise<Choice[]> {
  const { peers } = await api.get<Api.Peers>('/v1/peers');
  const members = peers.filter(({ state }) => state !== 'removed' && state !== 'pending');
  return named([session.node, ...members.map(nameOf)]);
}

export const LISTS: Record<ListName, List> = {
  people: {
    load: async () => named((await api.get<Api.ContactList>('/v1/oncall/contacts')).people.map(nameOf)),
    create: { label: 'Invite a person', path: '/people', needs: 'admin' },
  },
  groups: {
    // Only administrators may list groups. Others type the name.
    load: async () => (session.can('admin') ? named((await api.get<Api.Groups>('/v1/groups')).groups.map(nameOf)) : []),
    create: { label: 'Create a group', path: '/people/groups', needs: 'admin' },
  },
  checks: {
    load: () => documents('checks'),
    create: { label: 'Create a check', path: '/checks/edit', needs: 'operateAll' },
  },
  receivers: {
    load: async () => named((await api.get<Api.Receivers>('/v1/receivers')).receivers),
    create: { label: 'Create a receiver', path: '/oncall/receivers?new=1', needs: 'admin' },
  },
  policies: {
    load: () => documents('policies'),
    create: { label: 'Create a policy', path: '/oncall/policies?new=1', needs: 'operateAll' },
  },
  schedules: {
    load: () => documents('schedules'),
    create: { label: 'Create a schedule', path: '/oncall?new=1', needs: 'operateAll' },
  },
  sites: { load: sites },
  zones: { load: async () => named(['UTC', ...Intl.supportedValuesOf('timeZone')]) },
};
