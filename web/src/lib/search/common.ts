// The common fields of a row. Their definition is generated from the engine's, so lists show what filters find.
import { withoutColours } from '#lib/ui/terminal.ts';
import definition from './common-fields.json';
import { eventId, get, text, truncate, fieldsOf, type Row } from './row';

export type CommonField = keyof typeof definition.fields;

const SCALES = new Map(
  Object.entries(definition.scales).map(([scale, levels]) => [scale, new Map(Object.entries(levels))]),
);

export const isCommon = (name: string): name is CommonField => Object.hasOwn(definition.fields, name);

/** The stored fields that may provide a common field. */
export const storedNames = (field: CommonField) =>
  definition.fields[field].filter(([, scale]) => scale !== 'Line').map(([name]) => name);

/** The number in an unparsed line of Pino or Bunyan. Python's numbers mean other levels. */
function levelNumberIn(line: string): string {
  if (line.includes('"levelname"')) return '';
  return /^\{(?:[^{]*,)?"level":([1-6]0)[,}]/.exec(line)?.[1] ?? '';
}

/** The text of a column, and the stored field that provides it. */
export function cellOf(row: Row, column: string): { name?: string; text: string } {
  if (!isCommon(column)) return { name: column, text: text(get(row, column)) };
  for (const [name, scale] of definition.fields[column]) {
    const value = get(row, name);
    if (value === undefined || (scale && Array.isArray(value))) continue;
    const shown = withoutColours(text(value));
    const spelling = scale === 'Line' ? levelNumberIn(shown) : shown;
    const found = scale ? SCALES.get(scale)?.get(spelling.trim().toLowerCase()) : shown;
    if (found) return { name, text: found };
  }
  return { text: '' };
}

export const messageOf = (row: Row) => cellOf(row, 'message').text;
export const colouredMessageOf = (row: Row) => text(get(row, cellOf(row, 'message').name ?? 'message'));
export const levelOf = (row: Row) => cellOf(row, 'level').text;
export const originOf = (row: Row) =>
  [cellOf(row, 'service').text, cellOf(row, 'host').text].filter(Boolean).join(' on ');

/** `name=value` pairs of all fields but message and level, cut off after about `length` characters. */
export function pairsOf(row: Row, length: number): string {
  const shown = [cellOf(row, 'message').name, cellOf(row, 'level').name];
  let line = '';
  for (const [name, value] of fieldsOf(row)) {
    if (line.length > length) break;
    if (!shown.includes(name)) line += `${name}=${truncate(text(value), length)} `;
  }
  return line;
}

/** Host and service, if these rows have them. Spans have no message, so they also get what describes them. */
export function defaultColumns(rows: Row[]): string[] {
  const sample = rows.slice(0, 200);
  const areSpans = sample.every((row) => eventId(row)?.split('.').at(-2) === 'traces');
  const columns = areSpans ? ['service', 'name', 'duration_ns', 'status'] : ['host', 'service'];
  return columns.filter((column) => sample.some((row) => cellOf(row, column).text));
}
