// Tests how raw incident history becomes timeline entries.
import { expect, test } from 'vitest';
import type { Moment } from './api';
import { buildTimeline } from './timeline';

function moment(minute: number, what: Moment['what'], rest: Partial<Moment> = {}): Moment {
  return { at: new Date(minute * 60_000).toISOString(), what, about: '', by: 'site-a', note: '', ...rest };
}

const failed = { tries: 3, refused: false, error: 'timeout' };

test('each receiver has one line with its final delivery state', () => {
  const entries = buildTimeline([
    moment(0, 'telling', { about: 'chat', notice: 'a', grouped: ['other'] }),
    moment(0, 'telling', { about: 'phone', notice: 'b', grouped: ['other'], failed }),
    moment(0, 'telling', { about: 'mail', notice: 'c', failed }),
    moment(0, 'telling', { about: 'pager', notice: 'd' }),
    moment(0, 'told', { about: 'chat', notice: 'a' }),
    moment(2, 'telling', { about: 'phone', notice: 'b', failed }),
    moment(3, 'told', { about: 'mail', notice: 'c', by: 'site-b' }),
    moment(4, 'telling', { about: 'mail', notice: 'c', failed }),
  ]);
  expect(entries.map((entry) => entry.title)).toEqual(['Grouped', 'Notification']);
  expect(entries[1]?.deliveries?.map(({ receiver, state, node }) => `${receiver} ${state} ${node}`)).toEqual([
    'chat delivered site-a',
    'phone failed site-a',
    'mail delivered site-b',
    'pager waiting site-a',
  ]);
});

test('events after a resolution reopen the incident', () => {
  const titles = (...whats: Moment['what'][]) =>
    buildTimeline(whats.map((what, at) => moment(at, what))).map((e) => e.title);
  expect(titles('began', 'resolved', 'evidence')).toEqual(['Detected', 'Resolved', 'Reopened']);
  expect(titles('resolved', 'reopened', 'evidence')).toEqual(['Resolved', 'Reopened', 'Latest event']);
});

test('the steps and pages of both sides of a partition are shown', () => {
  const side = (minute: number, by: string, other: string) => [
    moment(minute, 'escalated', { about: 'to step 1', by, note: `while cut off from ${other}` }),
    moment(minute, 'told', { about: 'ana', notice: 'same', by }),
  ];
  const entries = buildTimeline([...side(0, 'a', 'c'), ...side(1, 'c', 'a')]);
  expect(entries.map(({ text, deliveries }) => text ?? deliveries?.[0]?.node)).toEqual([
    'to step 1 (on a while cut off from c)',
    'a',
    'to step 1 (on c while cut off from a)',
    'c',
  ]);
});
