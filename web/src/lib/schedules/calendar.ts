// Days and wall-clock times in a named zone. Instants are milliseconds since the epoch.

export interface Span {
  from: number;
  to: number;
}

export interface Day extends Span {
  /** Such as `2026-06-01`. */
  date: string;
}

export const HOUR = 3_600_000;
const DAY = 24 * HOUR;
const WEEKDAYS = ['Sun', 'Mon', 'Tue', 'Wed', 'Thu', 'Fri', 'Sat'];
const formats = new Map<string, Intl.DateTimeFormat>();

export const browserZone = () => new Intl.DateTimeFormat().resolvedOptions().timeZone;

function offset(instant: number, timeZone: string): number {
  const format = formats.get(timeZone) ?? new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' });
  formats.set(timeZone, format);
  const [, sign, hours = 0, minutes = 0] = /GMT([+-])(\d+):(\d+)/.exec(format.format(instant)) ?? [];
  return (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
}

/** The zone, or UTC if the browser does not know it. */
export function knownZone(zone: string): string {
  try {
    offset(0, zone);
    return zone;
  } catch {
    return 'UTC';
  }
}

/** Such as `2026-06-01T09:00`. */
export const toWall = (instant: number, zone: string) =>
  new Date(instant + offset(instant, zone)).toJSON().slice(0, 16);

/** As on the node, a time that is skipped or repeated is read with the offset from before the change. */
export function fromWall(wall: string, zone: string): number {
  const asUtc = Date.parse(`${wall}Z`);
  const candidates = [asUtc - DAY, asUtc + DAY].map((near) => asUtc - offset(near, zone));
  return candidates.find((instant) => instant + offset(instant, zone) === asUtc) ?? candidates[0];
}

export const addDays = (date: string, days: number) => new Date(Date.parse(date) + days * DAY).toJSON().slice(0, 10);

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
