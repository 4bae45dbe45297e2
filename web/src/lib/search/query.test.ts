// Tests up to when an answer is called complete.
import { expect, test } from 'vitest';
import { completeUntil, type MissingSite } from './query';

test('the last contact tells how complete an answer is only if the site is offline', () => {
  const heard = '2026-01-31T12:00:00Z';
  const behind = { node: 'oslo', reason: '', behind_events: 60, oldest_missing: null, last_heard: heard };
  const until = (site: MissingSite) => completeUntil({ complete: false, missing: [site], answeredAt: Infinity });
  expect(until(behind)).toBeUndefined();
  expect(until({ ...behind, kind: 'offline' })).toBe(Date.parse(heard));
  expect(until({ ...behind, kind: 'lost', oldest_missing: heard })).toBe(Infinity);
});
