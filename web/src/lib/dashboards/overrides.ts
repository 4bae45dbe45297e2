// Applies a panel's overrides to its series, numbers and columns.
import type { Cell, SeriesTable } from '#lib/metrics/series.ts';
import { formatValue, type Unit } from './units';

export const AXES = ['left', 'right'] as const;
export const LINE_STYLES = ['solid', 'dashed', 'dotted', 'points'] as const;

export type Axis = (typeof AXES)[number];

/** How one series differs from the rest of its panel. */
export interface Look {
  rename?: string;
  unit?: Unit;
  /** A name of the palette, or `#rrggbb`. */
  color?: string;
  axis?: Axis;
  line?: (typeof LINE_STYLES)[number];
  stacked?: boolean;
  /** Drawn below the axis. Its values are still written as they are. */
  negative?: boolean;
  hidden?: boolean;
}

/** Which series an override is for. Without a key, it is for all. */
export interface Match {
  name?: string;
  regex?: string;
  /** The `id` of a query. */
  query?: string;
}

export type Override = Match & Look;

const EVERYWHERE = ['rename', 'unit', 'hidden'] as const;

/** What a type of panel can show of a look. */
export function lookKeysOf(type: string): readonly (keyof Look)[] {
  if (type === 'line' || type === 'column') return [...EVERYWHERE, 'color', 'axis', 'line', 'stacked', 'negative'];
  if (type === 'bar') return [...EVERYWHERE, 'color'];
  return type === 'number' || type === 'table' ? EVERYWHERE : [];
}

export const IGNORE_CASE = '(?i)';

/** Throws if it is not a regular expression. */
export const compile = (regex: string) =>
  regex.startsWith(IGNORE_CASE) ? new RegExp(regex.slice(IGNORE_CASE.length), 'i') : new RegExp(regex);

/** Later overrides win, and also know a series by the name that an earlier one gave it. */
export function lookOf(series: { name: string; queryId?: string }, overrides: Override[] = []): Look {
  const look: Look = {};
  for (const { name, regex, query, ...changes } of overrides) {
    const names = [series.name, look.rename ?? series.name];
    if (name !== undefined && !names.includes(name)) continue;
    if (regex !== undefined && !names.some((each) => compile(regex).test(each))) continue;
    if (query !== undefined && query !== series.queryId) continue;
    Object.assign(look, changes);
  }
  return look;
}

/** A series in another unit cannot be read on the panel's axis, so by default it gets the second. */
export const axisOf = (look: Look, panelUnit: Unit = 'none'): Axis =>
  look.axis ?? (look.unit && look.unit !== panelUnit ? 'right' : 'left');

/** For bars and large numbers. */
export function overrideValues(values: { label: string; value: number; queryId?: string }[], overrides?: Override[]) {
  return values.flatMap(({ label, value, queryId }) => {
    const { rename = label, hidden, unit, color } = lookOf({ name: label, queryId }, overrides);
    return hidden ? [] : { label: rename, value, unit, color };
  });
}

function inUnit(cell: Cell, unit: Unit | undefined): Cell {
  return unit && cell.number !== undefined ? { ...cell, text: formatValue(cell.number, unit, 4) } : cell;
}

/** For a table with a column for each label and each query. */
export function overrideColumns({ columns, rows }: SeriesTable, overrides?: Override[]): SeriesTable {
  const looks = columns.map((column) => lookOf(column, overrides));
  const isShown = (_: unknown, index: number) => !looks[index].hidden;
  return {
    columns: columns.map((column, index) => ({ ...column, name: looks[index].rename ?? column.name })).filter(isShown),
    rows: rows.map((row) => row.map((cell, index) => inUnit(cell, looks[index].unit)).filter(isShown)),
  };
}

/** For a table with a row for each series, which begins with its name. */
export function overrideRows(
  table: SeriesTable,
  queryIds: (string | undefined)[],
  overrides?: Override[],
): SeriesTable {
  const rows = table.rows.map(([{ text: name }, ...cells], index) => {
    const { rename = name, unit } = lookOf({ name, queryId: queryIds[index] }, overrides);
    return [{ text: rename }, ...cells.map((cell) => inUnit(cell, unit))];
  });
  return { ...table, rows };
}
