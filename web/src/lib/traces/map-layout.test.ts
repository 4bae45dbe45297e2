// Unit tests of the service map's layout.
import { expect, test } from 'vitest';
import { BOX_HEIGHT, layOutMap, type Call } from './map-layout';

const layOut = (names: string[], calls: Call[]) => layOutMap(names, calls, () => 100, 1000);
const callsOf = (pairs: string) => pairs.split(' ').map(([client, server]) => ({ client, server }));
const boxesOf = (names: string, pairs: string) =>
  Object.fromEntries(layOut([...names], callsOf(pairs)).boxes.map((box) => [box.name, box]));

test('callers are on the left, and only the call that closes a cycle points back', () => {
  const { boxes, arrows } = layOut([...'abcz'], callsOf('za ab bc ca bb'));
  expect(boxes.toSorted((a, b) => a.x - b.x).map(({ name }) => name)).toEqual([...'zabc']);
  expect(arrows.filter(({ isBackward }) => isBackward).map(({ call }) => call)).toEqual(callsOf('ca'));
});

test('a cycle begins where requests enter', () => {
  const { boxes } = layOutMap([...'abc'], callsOf('ab bc ca'), () => 100, 1000, 'b');
  expect(boxes.find(({ x }) => x === 0)?.name).toBe('b');
});

test('arrows do not cross where they need not', () => {
  const { a, b, x, y } = boxesOf('abxy', 'ax ay bx');
  expect(a.y < b.y).toBe(y.y < x.y);
});

test('services without calls are drawn too', () => {
  expect(layOut([...'ab'], [])).toMatchObject({ boxes: [{ name: 'a' }, { name: 'b' }], height: BOX_HEIGHT });
});

test.each([1, 2, 3, 4, 5])('40 services with cycles neither overlap nor depend on the order (seed %i)', (seed) => {
  const names = Array.from({ length: 40 }, (_, index) => `service-${index}`);
  const pick = () => names[(seed = (seed * 48_271) % 2_147_483_647) % names.length];
  const calls = Array.from({ length: 70 }, () => ({ client: pick(), server: pick() }));

  const layout = layOut(names, calls);
  expect(layOut(names.toReversed(), calls.toReversed())).toEqual(layout);
  expect(layout.boxes).toHaveLength(40);
  for (const box of layout.boxes) {
    const touching = layout.boxes.filter(({ x, y }) => Math.abs(x - box.x) < 100 && Math.abs(y - box.y) < BOX_HEIGHT);
    expect(touching).toEqual([box]);
    expect(box.y).toBeGreaterThanOrEqual(0);
  }
});
