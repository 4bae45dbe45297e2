// The values that a new document gets until the user chooses others.
import { absoluteUrl } from '#lib/api/client.ts';
import { currentZone, toWall } from '#lib/time-zone.ts';

const ID_LENGTH_MAX = 64;

/** An id for a name, such as `web-shop` for "Web shop". */
export const suggestId = (name: string) =>
  name
    .normalize('NFD')
    .replace(/\p{M}/gu, '')
    .toLowerCase()
    .replace(/[^\w.]+/g, '-')
    .slice(0, ID_LENGTH_MAX)
    .replace(/^[-.]+|-$/g, '');

/** Fills in the placeholders of `x-suggest`. */
export function suggestValue(pattern: string, id: string): string {
  const zone = currentZone();
  const hour = `${toWall(Date.now(), zone).slice(0, 13)}:00`;
  const values: Record<string, string> = { id, zone, hour, origin: absoluteUrl('') };
  return pattern.replace(/\{(\w+)\}/g, (_, name) => values[name]);
}
