// Days and wall-clock times in a named zone. Instants are milliseconds since the epoch.
import { addDays, fromWall, toWall } from '#lib/time-zone.ts';

export interface Span {
  from: number;
  to: number;
}

export interface Day extends Span {
  /** Such as `2026-06-01`. */
  date: string;
}

export const HOUR = 3_600_000;
const WEEKDAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];

export const isDate = (text: string) => /^2[01]\d\d-\d\d-\d\d$/.test(text) && !Number.isNaN(Date.parse(text));

export const showDate = (date: string) => `${WEEKDAYS[new Date(date).getUTCDay()]} ${date}`;

export function showTime(instant: string | number, zone: string): string {
  const [date, time] = toWall(new Date(instant).getTime(), zone).split('T');
  return `${showDate(date)} ${time}`;
}

export function daysFrom(first: string, count: number, zone: string): Day[] {
  const start = (index: number) => fromWall(`${addDays(first, index)}T00:00`, zone);
  return Array.from({ length: count }, (_, index) => ({
    date: addDays(first, index),
    from: start(index),
    to: start(index + 1),
  }));
}

export const spanOf = ({ from, to }: { from: string; to: string }): Span => ({
  from: Date.parse(from),
  to: Date.parse(to),
});

/** The parts of these spans that lie in a day. */
export function within<T extends Span>(day: Span, spans: T[]): T[] {
  return spans
    .filter(({ from, to }) => from < day.to && day.from < to)
    .map((span) => ({ ...span, from: Math.max(span.from, day.from), to: Math.min(span.to, day.to) }));
}
