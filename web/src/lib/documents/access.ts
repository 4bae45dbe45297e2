// Which kinds of document the user may read and change. The node enforces the same.
import { session } from '#lib/session.svelte.ts';
import type { Kind } from './api';

function hasRole(role: string, { personal }: Kind): boolean {
  if (personal ? !session.user : !session.can('readAll')) return false;
  return session.can(role === 'admin' ? 'admin' : role === 'reader' ? 'read' : 'operateAll');
}

export const mayRead = (kind: Kind) => hasRole(kind.readers, kind);
export const mayWrite = (kind: Kind) => hasRole(kind.writers, kind);
