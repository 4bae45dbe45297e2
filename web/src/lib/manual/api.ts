// Reads the files of `docs`, which the node has embedded.
import { request } from '#lib/api/index.ts';

export async function readManual(file: string, signal?: AbortSignal): Promise<string> {
  const response = await request('GET', `/_manual/${file}`, undefined, { signal });
  return response.text();
}
