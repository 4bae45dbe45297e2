// Unit tests of steps, legends, charts and tables of metrics.
import { describe, expect, test } from 'vitest';
import type { Labels, Sample } from './api';
import { gridOf, sampleIntervalOf } from './load';
import { namesOf, sortRows, toChart, toTable } from './series';

const series = (labels: Labels, samples: Sample[] = [[0, '1']], query = 0) => ({ query, labels, samples });
const one = (legend = '') => [{ query: 'q', legend }];
const texts = (rows: { text: string }[][]) => rows.map((row) => row.map(({ text }) => text));

describe('steps', () => {
  test('they follow the width, and do not move with a refresh', () => {
    expect(gridOf({ from: 1000, to: 3_601_000 }, 900, 0)).toEqual({ from: 0, to: 3_600_000, step: 15_000 });
    expect(gridOf({ from: 9000, to: 3_609_000 }, 900, 0)).toEqual({ from: 0, to: 3_600_000, step: 15_000 });
    expect(gridOf({ from: 0, to: 3_600_000 }, 400, 0).step).toBe(30_000);
    expect(gridOf({ from: 0, to: 3_600_000 }, 900, 60_000).step).toBe(60_000);
  });

  test('the sample interval ignores jitter and failed scrapes', () => {
    const at = (...times: number[]) => ({ samples: times.map((time): Sample => [time, '1']) });
    expect(sampleIntervalOf([at(0, 15.01, 29.99, 120), at(7)])).toBe(15_000);
    expect(sampleIntervalOf([at(0, 15, 30), at(0, 60)])).toBe(60_000);
    expect(sampleIntervalOf([at(7)])).toBeUndefined();
  });
});

describe('legends', () => {
  const two = [series({ __name__: 'up', job: 'a', host: '1' }), series({ __name__: 'up', job: 'a', host: '{{job}}' })];

  test('a format is filled once, and unknown labels are empty', () => {
    expect(namesOf({ queries: one('{{ host }}{{constructor}}!'), series: two })).toEqual(['1!', '{{job}}!']);
  });

  test('without a format, the labels that differ are shown', () => {
    expect(namesOf({ queries: one(), series: two })).toEqual(['host="1"', 'host="{{job}}"']);
    expect(namesOf({ queries: one(), series: two.slice(0, 1) })).toEqual(['up{job="a", host="1"}']);
    expect(namesOf({ queries: one(), series: [series({})] })).toEqual(['q']);
  });
});

describe('charts', () => {
  const grid = { from: 10_000, to: 50_000, step: 10_000 };

  test('missing steps, NaN and infinities are gaps', () => {
    const samples: Sample[] = [
      [10, '0'],
      [30, 'NaN'],
      [40, '+Inf'],
      [50, '-2.5'],
    ];
    const chart = toChart({ queries: one(), series: [series({}, samples)] }, grid);
    expect(chart.series[0].values).toEqual([0, undefined, undefined, undefined, -2.5]);
  });

  test('of too many series, those with the highest peaks are drawn', () => {
    const many = Array.from({ length: 130 }, (_, n) => series({ n: String(n) }, [[10, String(n)]]));
    const chart = toChart({ queries: one('{{n}}'), series: many }, grid);
    expect(chart.omitted).toBe(30);
    expect(chart.series[0].name).toBe('30');
  });
});

describe('tables', () => {
  test('queries are joined by their labels, and sorted by value', () => {
    const queries = [
      { query: 'size', legend: 'Size' },
      { query: 'free', legend: '' },
    ];
    const all = [
      series({ __name__: 'size', disk: 'a' }, [[0, '900']]),
      series({ __name__: 'size', disk: 'b' }, [[0, '2048']]),
      series({ __name__: 'free', disk: 'b' }, [[0, '1536']], 1),
    ];
    const table = toTable({ queries, series: all }, 'bytes');
    expect(table.columns.map(({ name }) => name)).toEqual(['disk', 'Size', 'free']);
    const sorted = [
      ['b', '2 KiB', '1.5 KiB'],
      ['a', '900 B', ''],
    ];
    expect(texts(sortRows(table, { column: 'Size', descending: true }))).toEqual(sorted);
    expect(texts(sortRows(table, { column: 'free', descending: false }))).toEqual(sorted);
  });

  test('a native histogram lists its buckets', () => {
    const sample: Sample = [
      0,
      {
        count: '5',
        sum: '7.5',
        buckets: [
          [3, '-0.001', '0.001', '1'],
          [0, '1.4142135', '+Inf', '4'],
        ],
      },
    ];
    const { rows } = toTable({ queries: one(), series: [series({}, [sample])] }, 'none');
    expect(texts(rows)).toEqual([['count 5, sum 7.5\n[-0.001, 0.001]: 1\n(1.414, +Inf]: 4']]);
  });
});
