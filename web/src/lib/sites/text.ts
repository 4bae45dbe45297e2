// Small text helpers for the Sites pages.
import { formatDuration, formatTimesIn, plural, sentence } from '#lib/format.ts';

const DAY_S = 86_400;

/** The age of a retention rule, in the unit in which it was probably written. */
export function formatAge(seconds: number): string {
  if (seconds % (365 * DAY_S) === 0) return plural(seconds / (365 * DAY_S), 'year');
  return seconds % DAY_S === 0 ? plural(seconds / DAY_S, 'day') : formatDuration(seconds * 1000);
}

/** The node writes its reasons for a terminal: with nanoseconds, backticks, and one clause for each transport. */
export function readable(reason: string): string {
  const text = [...new Set(reason.split('; '))].join('; ');
  return sentence(formatTimesIn(text).replace(/`([^`]*)`/g, '“$1”'));
}

/** The start of a key or hash: enough to compare by eye, and accepted by the command line. */
export const shortId = (id: string) => id.slice(0, 12);

/** A log is named `node.epoch`; the epoch tells the logs of one node apart. */
export const shortLog = (log: string) =>
  log
    .split('.')
    .map((part) => part.slice(0, 6))
    .join('.');
