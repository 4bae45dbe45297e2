// Tests overrides, heat maps, and the way from a bar to its lines.
import { expect, test } from 'vitest';
import type { MetricSeries } from '#lib/metrics/load.ts';
import { alertOf } from './alert';
import { importDashboard } from './grafana';
import { toHeatCells } from './heat-map';
import { linesBehind } from './lines';
import { lookOf, overrideColumns } from './overrides';
import { placeSeries, styleSeries } from './plot';
import { withIds } from './query-ids';
import { parseDashboard, type MetricPanel } from './schema';

const RANGE = { from: Date.parse('2026-02-01T00:02:00Z'), to: Date.parse('2026-04-01T00:00:00Z') };
const row = { _time: '2026-02-01T00:00:00Z', host: 'a "b"', size: 2048, n: 1 };
const behind = (query: string) => linesBehind(query, [{ row, column: 'n' }], RANGE);

test.each([
  ['a OR b | stats by (host) count() as n', { q: '(a OR b) host:="a \\"b\\""' }],
  ['* | stats by (user) count() if (x OR y) as n, count() as all', { q: 'user:"" (x OR y)' }],
  ['* | stats by (size:1KiB) avg(took) as n', { q: 'size:[2048, 3072) took:*' }],
  ['* | rename b as size | top by (size)', { q: '* | rename b as size | where size:=2048' }],
  ['* | stats by (_time:5m) count() as n', { q: '*', from: '2026-02-01T00:02:00Z', to: '2026-02-01T00:05:00Z' }],
  ['* | stats by (_time:month) count() as n', { to: '2026-03-01T00:00:00Z' }],
  [
    '* | limit 9 | stats by (_time:5m) count() as n',
    { q: expect.stringContaining('9 | where _time:'), to: '2026-04-01T00:00:00Z' },
  ],
])('the lines behind %s', (query, expected) => expect(behind(query)).toMatchObject(expected));

test.each(['stats count() as n', 'rename user as host', 'fields n'])('there is no link after %s', (pipe) => {
  expect(behind(`* | stats by (user) count() as n | ${pipe}`)).toBeUndefined();
});

test('stacks leave out totals, mirrored series and those of the other axis', () => {
  const series = ['a', 'total', 'b', 'out', 'took'].map((name) => ({ name, values: [2] }));
  const styled = styleSeries(series, true, 'bytes', [
    { name: 'total', stacked: false },
    { regex: '(?i)^OUT', negative: true },
    { name: 'took', unit: 'seconds' },
  ]);
  const placed = placeSeries(styled).map(({ name, axis, segments }) => `${name} ${axis} ${segments}`);
  expect(placed).toEqual(['a left 0,2', 'b left 2,4', 'out left 0,-2', 'took right 0,2', 'total left 2,2']);
});

test('overrides find renamed series and columns, and are not inherited by a new query', () => {
  const overrides = [
    { query: 'q1', rename: 'Size' },
    { name: 'Size', unit: 'bytes' as const },
    { name: 'job', hidden: true },
  ];
  const columns = [
    { name: 'job', numeric: false },
    { name: 'Value', numeric: true, queryId: 'q1' },
  ];
  const table = overrideColumns({ columns, rows: [[{ text: 'x' }, { text: '2048', number: 2048 }]] }, overrides);
  expect(table).toMatchObject({ columns: [{ name: 'Size' }], rows: [[{ text: '2 KiB' }]] });
  const [added] = withIds([{ query: 'up', legend: '' }], overrides);
  expect(lookOf({ name: 'up', queryId: added.id }, overrides)).toEqual({});
});

test('an old graph keeps its second axis, and reports what it loses', () => {
  const seriesOverrides = [
    { alias: '/took/i', yaxis: 2, zindex: 3 },
    { alias: '/(/', color: 'red' },
  ];
  const graph = {
    type: 'graph',
    targets: [{ expr: 'up' }],
    aliasColors: { up: 'rgb(255, 0, 10)' },
    yaxes: [{ format: 'bytes' }, { format: 's' }],
    seriesOverrides,
  };
  const { dashboard, changed } = importDashboard(JSON.stringify({ panels: [graph] }));
  const overrides = [
    { name: 'up', color: '#ff000a' },
    { regex: '(?i)took', axis: 'right', unit: 'seconds' },
  ];
  expect(dashboard).toMatchObject({ version: 3, panels: [{ unit: 'bytes', overrides }] });
  expect(parseDashboard(JSON.parse(JSON.stringify(dashboard)))).toEqual(dashboard);
  expect([...changed.keys()].join()).toMatch(/zindex.*invalid expression/);
});

test('an alert on a panel reads its threshold in the unit of what it watches', () => {
  const queries = [{ query: 'x', legend: '' }];
  const panel: MetricPanel = { title: 'x', type: 'line', class: 'metrics', width: 6, unit: 'seconds', queries };
  const alertOn = (changes: Partial<MetricPanel>, labels = {}) =>
    alertOf({ ...panel, ...changes }, { from: 0, to: 1, bindings: [] }, [{ query: 0, labels, samples: [] }]);
  expect(alertOn({})).toEqual({ query: ['x'], unit: 'seconds' });
  expect(alertOn({ overrides: [{ name: 'size', unit: 'bytes' }] })).toEqual({ query: ['x'] });
  expect(alertOn({ type: 'heatmap' })).toEqual({ query: ['x'] });
  expect(alertOn({ type: 'heatmap' }, { le: '1' })).toEqual({
    query: ['histogram_quantile(0.95, x)'],
    unit: 'seconds',
  });
});

test('a heat map counts each observation once', () => {
  const cellsOf = (series: MetricSeries[], distribution = false) =>
    toHeatCells({ queries: [{ query: 'x', legend: '{{job}}' }], series }, { from: 0, to: 0, step: 1000 }, distribution);
  const one = (value: number, labels: MetricSeries['labels']): MetricSeries => ({
    query: 0,
    labels,
    samples: [[0, String(value)]],
  });
  const buckets = [one(9, { le: '+Inf' }), one(7, { le: '10' }), one(3, { le: '2' }), one(1, { le: '10.0', job: 'b' })];
  expect(cellsOf(buckets)).toMatchObject({ bounds: [0, 2, 10, Infinity], counts: [[3, 5, 2]] });

  const native: MetricSeries = {
    query: 0,
    labels: {},
    samples: [[0, { count: '5', sum: '9', buckets: [[0, '1', '2', '5']] }]],
  };
  expect(cellsOf([native])).toMatchObject({ bounds: [1, 2], counts: [[5]] });

  const plain = [one(4, { job: 'b' }), one(4, { job: 'a' })];
  expect(cellsOf(plain)).toMatchObject({ rowNames: ['a', 'b'], counts: [[4, 4]] });
  expect(cellsOf(plain, true).counts[0].filter(Boolean)).toEqual([2]);
});
