// The secrets that are typed into a receiver's form. They wait in memory until the receiver is saved.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { confirm } from '#lib/ui/index.ts';
import { SvelteMap } from 'svelte/reactivity';
import { secretRoute } from './api';
import { isNamedIn } from './names';

/** By the secret's name. They outlive their fields, so that a look at the YAML keeps them. */
export const typedSecrets = new SvelteMap<string, { value: string; isUrl: boolean }>();

export const forgetSecrets = () => typedSecrets.clear();

/** The typed secrets that saving this text will store. */
export const pendingSecrets = (text: string) => [...typedSecrets].filter(([name]) => isNamedIn(text, name));

/** Whether a warning about a receiver concerns a secret that saving it will store. */
export const isAboutPendingSecret = (message: string) =>
  [...typedSecrets.keys()].some((name) => message.includes(`\`${name}\``));

/** Stores the typed secrets of a receiver that is about to be saved. The node binds them to its destinations. */
export async function storePendingSecrets(receiver: string, text: string): Promise<void> {
  const pending = pendingSecrets(text);
  if (!pending.length) return;
  const names = pending.map(([name]) => name);
  await confirmShared(receiver, names);
  // An address comes first, because the other secrets of its channel are bound to it.
  pending.sort(([, one], [, other]) => Number(other.isUrl) - Number(one.isUrl));
  for (const [name, { value }] of pending) {
    await api.put(secretRoute(name), { value: value.trim(), receiver, text });
    typedSecrets.delete(name);
  }
}

/** Asks before a value is replaced that other receivers use too, and aborts the save if the user declines. */
async function confirmShared(receiver: string, names: string[]): Promise<void> {
  const { secrets } = await api.get<Api.SecretList>('/v1/secrets');
  const users = secrets.filter(({ name }) => names.includes(name)).flatMap(({ receivers }) => receivers);
  const others = [...new Set(users)].filter((id) => id !== receiver);
  if (!others.length) return;
  const message =
    `These receivers will use the new value too: ${others.join(', ')}. ` +
    'To keep theirs, remove the secret from this receiver and enter it again.';
  if (await confirm({ title: 'Replace a shared secret?', message, action: 'Replace for all' })) return;
  throw new DOMException('Nothing was saved.', 'AbortError');
}
