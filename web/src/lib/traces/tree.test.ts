// Unit tests of the span tree.
import { expect, test } from 'vitest';
import type { Span } from './api';
import {
  allCollapsed,
  buildTree,
  nextMatch,
  selfTime,
  visibleNodes,
  withAncestorsExpanded,
  type SpanNode,
} from './tree';

const span = (span_id: string, depth: number, offset_ns = 0, duration_ns = 1, status = 'unset') =>
  ({ span_id, depth, offset_ns, duration_ns, status }) as Span;
const keys = (nodes: SpanNode[]) => nodes.map(({ key }) => key).join(' ');

const nodes = buildTree([
  span('root', 0, 0, 100),
  span('a', 1, 10, 30),
  span('failed', 2, 10, 5, 'error'),
  span('overlapping', 1, 20, 30),
  span('late', 1, 90, 50),
  span('orphan', 0),
]);

test('collapsing hides exactly the descendants', () => {
  expect(keys(visibleNodes(nodes, new Set(['root'])))).toBe('root orphan');
  expect(keys(visibleNodes(nodes, allCollapsed(nodes)))).toBe('root a overlapping late orphan');
  expect(withAncestorsExpanded(new Set(['root', 'a', 'late']), nodes[2])).toEqual(new Set(['late']));
});

test('the ancestors of a failed span know of it', () => {
  expect(keys(nodes.filter(({ hasErrorBelow }) => hasErrorBelow))).toBe('root a');
});

test('self time counts overlapping children once, and only while the parent runs', () => {
  expect(selfTime(nodes[0])).toBe(50);
});

test('spans that share an ID have distinct keys', () => {
  expect(keys(buildTree([span('a', 0), span('a', 1)]))).toBe('a a-2');
});

test('stepping through matches continues at the other end', () => {
  const matches = [nodes[1], nodes[3]];
  expect(nextMatch(matches, nodes[1], 1)).toBe(nodes[3]);
  expect(nextMatch(matches, nodes[3], 1)).toBe(nodes[1]);
  expect(nextMatch(matches, nodes[1], -1)).toBe(nodes[3]);
});

test('deep nesting does not overflow the stack', () => {
  const chain = buildTree(Array.from({ length: 30_000 }, (_, depth) => span(String(depth), depth)));
  expect(chain[0].descendants).toBe(29_999);
  expect(withAncestorsExpanded(allCollapsed(chain), chain[29_999]).size).toBe(0);
});
