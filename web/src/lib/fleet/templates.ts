// The text from which a new fleet setting starts.
import { SCRUBBING_EXAMPLE } from '#lib/settings/templates.ts';

/** It names only `site`, so that activating an unedited one cannot change the whole fleet. */
export function fleetTemplate(site: string, template: string | null): string {
  const group = `nodes:\n  names: [${JSON.stringify(site)}]\n`;
  return template === 'Scrubbing' ? `name: Scrubbing\n${group}${SCRUBBING_EXAMPLE}\n` : group;
}
