// Unit tests of which exemplars a chart shows.
import { expect, test } from 'vitest';
import type { Labels } from './api';
import { exemplarsOf, thinOut } from './exemplars';

const list = (path: string, labels: Labels, timestamp: number) => ({
  seriesLabels: { path, le: '1' },
  exemplars: [{ labels, value: '0.5', timestamp }],
});
const lists = [list('/a', { trace_id: 'a1' }, 1), list('/b', { traceID: 'b1' }, 2), list('/b', { user: 'x' }, 3)];

test('only exemplars of the shown series that name a trace are kept', () => {
  expect(exemplarsOf(lists, 'topk(1, x)', [{ path: '/b' }])).toMatchObject([{ time: 2000, isOnAxis: false }]);
  expect(exemplarsOf(lists, 'histogram_quantile(0.9, x)', [{}])).toMatchObject([{ isOnAxis: true }, { time: 2000 }]);
});

test('marks keep their distance', () => {
  const all = exemplarsOf(lists, 'x', [{}]);
  expect(thinOut(all, (time) => time / 100, 24)).toEqual([all[0]]);
  expect(thinOut(all, (time) => time / 10, 24)).toEqual(all);
});
