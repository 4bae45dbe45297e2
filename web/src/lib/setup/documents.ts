// The documents that the guided path writes for the user.
import { listDocuments, saveDocument } from '#lib/documents/api.ts';
import { suggestId } from '#lib/forms/suggestions.ts';
import { stringify } from 'yaml';

const STEM_LENGTH_MAX = 48;

/** Saves and activates a document under an id that begins like `name`, and returns that id. It replaces nothing. */
async function create(kind: string, name: string, content: object): Promise<string> {
  const taken = new Set((await listDocuments(kind)).map(({ id }) => id));
  const stem = suggestId(name.slice(0, STEM_LENGTH_MAX));
  let id = stem;
  for (let number = 2; taken.has(id); number++) id = `${stem}-${number}`;
  await saveDocument(kind, id, stringify(content), [], true);
  return id;
}

export const collectHostMetrics = (node: string) =>
  create('fleet', `host-metrics-${node}`, {
    name: `Host metrics of ${node}`,
    nodes: { names: [node] },
    sources: { machine: { input: 'host', collect: ['metrics'] } },
  });

export const routeTo = (receiver: string) =>
  create('routes', `notify-${receiver}`, { match: ['severity=~"medium|high|critical"'], receiver });

/** A receiver for the app ntfy. The name of its topic is all that keeps others from reading it. */
export function phoneReceiver(): string {
  const random = [...crypto.getRandomValues(new Uint32Array(3))].map((part) => part.toString(36));
  return stringify({ ntfy: { topic: `vigil-${random.join('-')}` } });
}
