// Tests the translation of queries and form values into rules.
import { expect, test } from 'vitest';
import { eventsNeeded, filterOf, toYaml } from './draft';

test.each([
  ['', '*', ''],
  ['"a | b" # comment', '"a | b"', ''],
  ['a OR b | where c | stats count() | where n > 1', '(a OR b) AND (c)', '| stats count() | where n > 1'],
  ['* | filter c', 'c', ''],
])('the filter of %j', (query, filter, dropped) => {
  expect(filterOf(query)).toEqual({ filter, dropped });
});

test('values are quoted where YAML needs it', () => {
  const draft = { title: "Disk: it's full", query: 'a\nb', level: 'high', threshold: '3', window: '5m' };
  expect(toYaml({ ...draft, groupBy: 'host, @user,' })).toBe(`title: 'Disk: it''s full'
id: disk-it-s-full
level: high
query: "a\\nb"
group-by: [host, '@user']
window: 5m
sliding: true
when: count >= 3
`);
});

test('values from the URL cannot add keys', () => {
  const extra = '1\nkey: value';
  const draft = { title: extra, query: extra, level: extra, threshold: extra, window: extra, groupBy: extra };
  expect(toYaml(draft)).not.toMatch(/^key:/m);
});

test.each([
  ['when: count >= 3', 3],
  ['when: count > 3', 4],
  ['when: count < 1', undefined],
  ['when: count >= 5 and < 10', undefined],
  ['detection: {}', 1],
])('events needed for %j', (yaml, count) => {
  expect(eventsNeeded(yaml)).toBe(count);
});
