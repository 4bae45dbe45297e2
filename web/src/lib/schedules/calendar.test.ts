// Days and wall-clock times across clock changes.
import { expect, test } from 'vitest';
import { fromWall, knownZone } from '#lib/time-zone.ts';
import { daysFrom, HOUR } from './calendar';

test('a day on which the clocks change is shorter or longer', () => {
  const hours = (first: string, zone: string) => daysFrom(first, 2, zone).map(({ from, to }) => (to - from) / HOUR);
  expect(hours('2026-10-24', 'Europe/Berlin')).toEqual([24, 25]);
  expect(hours('2026-09-05', 'America/Santiago')).toEqual([24, 23]);
  expect(hours('2026-10-03', 'Australia/Lord_Howe')).toEqual([24, 23.5]);
});

test('skipped and repeated times have the offset from before the change', () => {
  expect(fromWall('2026-03-08T02:30', 'America/New_York')).toBe(Date.parse('2026-03-08T02:30-05:00'));
  expect(fromWall('2026-10-25T02:30', 'Europe/Berlin')).toBe(Date.parse('2026-10-25T02:30+02:00'));
  expect(fromWall('2026-10-25T03:30', 'Europe/Berlin')).toBe(Date.parse('2026-10-25T03:30+01:00'));
});

test('a zone that a calendar has defined itself is shown as UTC', () => {
  expect(knownZone('<+0100>-1:00')).toBe('UTC');
});
