// Unit tests of reading, completing and writing PromQL.
import { readFileSync } from 'node:fs';
import { describe, expect, test } from 'vitest';
import { ApiError } from '#lib/api/index.ts';
import { positionAt } from './completion';
import { locateError } from './language';
import { tokenize } from './lexer';
import { guessUnit, selectorsOf, splitThreshold, withMatcher } from './promql';
import { expand } from './template';
import { FUNCTIONS } from './vocabulary';

const HOUR = { from: 0, to: 3_600_000 };
const contextWith = (...values: string[]) => ({
  ...HOUR,
  bindings: [{ name: 'v', fields: [], values: values.filter(Boolean) }],
});
const TIMING = { step: 30_000, sampleInterval: 15_000 };

describe('variables', () => {
  test.each([
    ['up{a="$v"}', 'web-1:9100', 'up{a="web-1:9100"}'],
    ['up{a=$v}', 'web', 'up{a="web"}'],
    ['up{a=~"$v"}', '10.0.0.1', String.raw`up{a=~"10\\.0\\.0\\.1"}`],
    ["up{a=~'${v}_.+'}", 'x|y', String.raw`up{a=~"x\\|y_.+"}`],
    ['up{a="$v"}', '"} or x{b="\\', String.raw`up{a="\"} or x{b=\"\\"}`],
    ['up{a=`$v`}', '`', 'up{a="`"}'],
    ['up{a="$v"}', '$v $&', String.raw`up{a="\x24v \x24&"}`],
    ['up{a = "$v.x", b!="$v"}', '', String.raw`up{a =~ ".*\\.x", b!~".*"}`],
    ['topk($v, x) != $v', '5', 'topk(5, x) != 5'],
    ['sum by ($v) (x)', 'a) (y) or sum by (b', 'sum by ("a) (y) or sum by (b") (x)'],
    [
      'label_replace(x, "a", "$1 $value", "b", "(.*)$") # $v',
      'y',
      'label_replace(x, "a", "$1 $value", "b", "(.*)$") # $v',
    ],
    ['x[$__rate_interval] x[$__interval] x[$__range:$interval]', '', 'x[60s] x[30s] x[3600s:30s]'],
  ])('%s with %j', (query, value, expected) => expect(expand(query, contextWith(value), TIMING).text).toBe(expected));

  test.each([
    ['up{a="$v:80", b!="$v"}', 'up{a=~"(?:x|y):80", b!~"(?:x|y)"}'],
    ['sum by ($v) (up)', 'sum by (x, y) (up)'],
    ['{a=~"$v"} |= "$v"', '{a=~"(?:x|y)"} |~ "(?:x|y)"'],
  ])('%s with several values', (query, expected) => expect(expand(query, contextWith('x', 'y')).text).toBe(expected));

  test('the rate interval covers a long step and one more sample', () => {
    expect(expand('$__rate_interval', contextWith(''), { ...TIMING, step: 600_000 }).text).toBe('615s');
  });

  test('an error is marked in the template, not in the expanded query', () => {
    const template = 'x{a="$v", b="😀"}\n + y{a="$v", c="😀"} oops';
    const expansion = expand(template, contextWith('a long value'));
    const column = [...expansion.text.split('\n')[1]].length - 3;
    const message = `invalid parameter "query": 2:${column}: unexpected word`;
    const error = locateError(new ApiError(400, { code: 'bad_data', message }), template, expansion);
    expect(error?.message).toBe('line 2, column 21: unexpected word');
    expect(Buffer.from(template).subarray(error?.span?.start, error?.span?.end).toString()).toBe('oops');
  });
});

describe('completion', () => {
  // `|` is the caret.
  const at = (text: string) => positionAt(text.replace('|', ''), text.indexOf('|'));

  test.each([
    ['ra|', { kind: 'operand', start: 0, end: 2 }],
    ['sum(no|de_load1)', { kind: 'operand', prefix: 'no', end: 14 }],
    ['a / on (job) b|', { kind: 'operand' }],
    ['sum(x) b|', { kind: 'keyword' }],
    ['rate(x[|', { kind: 'duration' }],
    ['rate(x[$__r|])', { kind: 'duration', start: 7, end: 11 }],
    ['sum by (a, |) (rate(x[5m]))', { kind: 'label', selector: 'x', suffix: '' }],
    ['y + sum(x) without (|', { kind: 'label', selector: 'x' }],
    ['up{job="a", i|}', { kind: 'label', selector: 'up{job="a"}', suffix: '=' }],
    ['up{jo|b="a"}', { kind: 'label', selector: 'up', suffix: '' }],
    ['up{job=|', { kind: 'value', selector: 'up', label: 'job', isRegex: false }],
    ['up{job=~"a|b"}', { kind: 'value', prefix: 'a', start: 8, end: 12, isRegex: true }],
    ['up{job="a|, b="c"}', { kind: 'value', selector: 'up{b="c"}', start: 7, end: 9 }],
    ['{"a.b", "c.d"="|"}', { kind: 'value', selector: '{"a.b"}', label: 'c.d' }],
  ])('%s', (text, expected) => expect(at(text)).toMatchObject(expected));

  test.each(['up{a="b"|', 'x > 5|', 'x # ra|', 'label_join(x, "a|'])('%s has no suggestions', (text) =>
    expect(at(text)).toBeUndefined(),
  );

  test('every function of the engine is offered, and no other', () => {
    const source = readFileSync(new URL('../../../../index/promql/src/function.rs', import.meta.url), 'utf8');
    const names = [...source.slice(source.indexOf('static FUNCTIONS')).matchAll(/\(\s*"(\w+)",/g)].map(
      ([, name]) => name,
    );
    expect(Object.keys(FUNCTIONS).sort()).toEqual(names.sort());
  });
});

describe('queries', () => {
  test('tokens cover any text', () => {
    const text = 'a{b="c\\\n`😀 $ ${ \'';
    expect(
      tokenize(text)
        .map((token) => token.text)
        .join(''),
    ).toBe(text);
  });

  test('functions, keywords and grouping labels are not metrics', () => {
    const query = 'sum by (job) (rate(a:b{x="y"}[5m] offset 1h)) / on (job) group_left (team) {"c.d"} > 1e3';
    expect(selectorsOf(query).map(({ metric }) => metric)).toEqual(['a:b', 'c.d']);
  });

  test('a filter replaces the conditions on its label, in every selector of the metric', () => {
    expect(withMatcher('x{a=~"1", b="2"} / x + y', 'x', 'a', '"')).toBe('x{b="2", a="\\""} / x{a="\\""} + y');
    expect(withMatcher('{"a.b"}', 'a.b', 'c.d', 'e')).toBe('{"a.b", "c.d"="e"}');
  });

  test.each(['count(a_bytes)', 'count by (x) (a_bytes)', 'a_bytes / 1024', 'a_bytes > bool 1'])(
    '%s has no unit',
    (query) => expect(guessUnit(query)).toBe('none'),
  );

  test.each([
    ['a{b!="c"} / (d > 0) >= -1.5e-2 # why', { expression: 'a{b!="c"} / (d > 0)', threshold: -0.015 }],
    ['up == 0', { expression: 'up', threshold: 0 }],
  ])('%s has a threshold', (query, expected) => expect(splitThreshold(query)).toEqual(expected));

  test.each(['a > b', 'a > 1 and b', 'b or a > 1', 'a > 1 < 2', 'a > bool 1', 'a > 2 * 3', 'absent(a > 1)'])(
    '%s has no threshold',
    (query) => expect(splitThreshold(query)).toEqual({ expression: query }),
  );
});
