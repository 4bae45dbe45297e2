// The requests of forms.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';
import { documentPath, saveDocument, validate } from '#lib/documents/api.ts';
import { storePendingSecrets } from '#lib/secrets/typed.ts';
import type { Schema } from './schema';

export const getSchema = async (kind: string, signal?: AbortSignal) =>
  (await api.get<Api.DocumentSchema>(`/v1/schemas${documentPath(kind)}`, { signal })).schema as Schema;

/** Saves a document, after the secrets that were typed into its form. */
export async function saveWithSecrets(kind: string, id: string, text: string, base: string[], activate: boolean) {
  // An invalid document must not replace a secret.
  const { errors } = await validate(kind, text, id);
  if (errors.length) throw new Error(`Nothing was saved: ${errors[0].message}`);
  if (kind === 'receivers') await storePendingSecrets(id, text);
  await saveDocument(kind, id, text, base, activate);
}
