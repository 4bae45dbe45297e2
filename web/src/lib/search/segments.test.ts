// How the text of events is prepared for reading.
import { expect, test } from 'vitest';
import { readable } from './readable';
import { excerptOf, reveal, segmentsOf } from '#lib/ui/segments.ts';
import { withoutColours } from '#lib/ui/terminal.ts';

const describe = (...args: Parameters<typeof segmentsOf>) =>
  segmentsOf(...args).map(({ text, style, kind }) => `${kind === 'text' ? style : kind}:${text}`);

test('colours last until they are reset, and none hides text', () => {
  expect(describe('\x1b[1;31ma\x1b[22mb\x1b[m\x1b[2K\x1b[8mc')).toEqual(['red bold:a', 'red:b', ':c']);
  expect(describe('\x1b[38;5;46;1ma\x1b[0;48;2;0;0;255mb')).toEqual(['green bold:a', 'blue filled:b']);
});

test('an excerpt keeps an earlier colour, and a match may span two', () => {
  expect(describe('\x1b[31mabc\x1b[32mdef', /(cd)/iu, 1, 5)).toEqual(['red:b', 'match:c', 'match:d', 'green:e']);
});

test('invisible characters are named, except where writing needs them', () => {
  expect(reveal('\u202egnp.exe a\u200db\rc\0\0\u{e0041}')).toBe(
    '‹U+202E›gnp.exe a‹U+200D›b‹U+000D›c‹U+0000×2›‹U+E0041›',
  );
  const ordinary = 'a\tb\r\n\u{1f469}\u200d\u{1f4bb} \u26a0\ufe0f \u0645\u06cc\u200c\u0631';
  expect(reveal(ordinary)).toBe(ordinary);
  const scotland = '\u{1f3f4}\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}';
  expect(reveal(`${scotland}\u202e \u{1f3f4}\u{e0067}`)).toBe(`${scotland}‹U+202E› \u{1f3f4}‹U+E0067›`);
});

test.each([
  ['a hit here', 'a hit here'],
  ['first\nthe hit\nlast', 'the hit'],
  ['0123456789abcdef hit 0123456789', 'def hit 0123'],
])('the excerpt of %j has the match', (text, expected) => {
  const { start, end } = excerptOf(text, /hit/, { lines: 1, length: 12 });
  expect(text.slice(start, end)).toBe(expected);
});

test('JSON is indented without changing a value', () => {
  const indented = withoutColours(readable('got {"id":9223372036854775807,"1":[{},"a,\\"}"]} back'));
  expect(indented).toBe('got {\n  "id": 9223372036854775807,\n  "1": [\n    {},\n    "a,\\"}"\n  ]\n} back');
  for (const text of ['{"cut":"of}', 'C:\\new\\table']) expect(readable(text)).toBe(text);
});

test('an escaped stack trace gets its lines back', () => {
  const trace = readable('x.IOException: no\\n\\tat shop.Pay.run(Pay.java:1)\\n\\tat java.lang.Thread.run()');
  expect(describe(trace)).toEqual([
    'bold:x.IOException: no',
    ':\n\tat shop.Pay.run(Pay.java:1)\n',
    'dim:\tat java.lang.Thread.run()',
  ]);
});
