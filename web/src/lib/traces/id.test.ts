// Unit tests of trace IDs in input and in events.
import { expect, test } from 'vitest';
import { parseTraceId, pastedTraceId, spellingsOf, traceOf } from './id';

const ID = '0af1c2d3e4b5a6978877665544332211';
const UUID = '0af1c2d3-e4b5-a697-8877-665544332211';

test('every usual spelling gives the same ID', () => {
  for (const input of [` ${ID}\n`, ID.toUpperCase(), ID.slice(1), UUID, `00-${ID}-1122334455667788-01`]) {
    expect(parseTraceId(input)).toBe(ID);
  }
});

test('other text and zeros are no ID', () => {
  for (const input of ['', '-', '0'.repeat(32), `${ID}0`, '../people']) expect(parseTraceId(input)).toBeUndefined();
  expect(pastedTraceId('500')).toBeUndefined();
});

test('an event names its trace under any name of the common field', () => {
  expect(traceOf({ traceId: ID, spanId: 'AB' })).toEqual({ field: 'traceId', traceId: ID, spanId: '00000000000000ab' });
  expect(traceOf({ 'dd.trace_id': '18446744073709551615' })?.traceId).toBe('0000000000000000ffffffffffffffff');
  expect(traceOf({ message: ID })).toBeUndefined();
});

test('a trace finds the events that link to it', () => {
  expect(spellingsOf(ID)).toEqual(expect.arrayContaining([ID, ID.toUpperCase(), ID.slice(1), UUID]));
  expect(spellingsOf('ff'.padStart(32, '0'))).toEqual(expect.arrayContaining(['00000000000000ff', '255']));
});
