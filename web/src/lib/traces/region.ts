// The selected region of the heat map, as the address and the API write it: `FROM-TO-MIN-MAX`.
import type { Region } from '#lib/ui/HeatMap.svelte';

export const writeRegion = ({ from, to, min, max }: Region) => [from, to, min, max].join('-');

export function readRegion(text: string): Region | undefined {
  if (!/^(\d{1,15}-){2}\d{1,19}-\d{1,19}$/.test(text)) return undefined;
  const [from, to, min, max] = text.split('-').map(Number);
  return from < to && min < max ? { from, to, min, max } : undefined;
}
