// What the warnings of an answer say about its completeness.
import type { Envelope, MissingSite } from '#lib/search/query.ts';
import type { MetricAnswer } from './load';

/** The node begins every warning about missing samples with this. */
export const MISSING = 'missing data: ';
const CUT_OFF = new RegExp(`^${MISSING}(.+) (?:has not been heard since (\\S+)|is not connected)$`);

/** The site that a warning says is cut off. */
export function cutOffSite(warning: string): MissingSite | undefined {
  const [, node, since] = CUT_OFF.exec(warning) ?? [];
  if (!node) return undefined;
  return {
    node,
    kind: 'offline',
    reason: 'it is not connected',
    last_heard: since ?? null,
    oldest_missing: null,
    behind_events: null,
  };
}

/** A dashboard names missing sites once, above its panels, which have no room for it. */
export const panelWarnings = (warnings: string[]) =>
  warnings.filter((warning) => !cutOffSite(warning) && !warning.startsWith(`${MISSING}events of these nodes`));

export function envelopeOf({ warnings, answeredAt }: Pick<MetricAnswer, 'warnings' | 'answeredAt'>): Envelope {
  const gaps = warnings.filter((warning) => warning.startsWith(MISSING));
  return {
    complete: gaps.length === 0,
    missing: gaps.flatMap((warning) => cutOffSite(warning) ?? []),
    problems: gaps.filter((warning) => !cutOffSite(warning)),
    answeredAt,
  };
}

/** The earliest time since which a site is missing. */
export function missingFrom(warnings: string[]): number | undefined {
  const times = warnings.map((warning) => Date.parse(cutOffSite(warning)?.last_heard ?? ''));
  const known = times.filter((time) => !Number.isNaN(time));
  return known.length > 0 ? Math.min(...known) : undefined;
}

/** The position in a remark of the engine would mislead: it is in the query with its variables filled in. */
export const withoutPosition = (remark: string) => remark.replace(/^PromQL (?:info|warning): (?:\d+:\d+: )?/, '');
