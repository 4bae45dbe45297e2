// The log lines of a trace, placed on its time axis and assigned to its spans.
import { levelOf } from '#lib/search/common.ts';
import { text, type Row } from '#lib/search/row.ts';
import { severityTone } from '#lib/ui/severity.ts';
import { nanosBetween } from './format';
import { spanIdOf } from './id';

export interface LogLine {
  row: Row;
  spanId?: string;
  /** In nanoseconds since the start of the trace. */
  offset: number;
  isError: boolean;
}

export function toLogLines(rows: Row[], traceStart: string): LogLine[] {
  return rows.map((row) => ({
    row,
    spanId: spanIdOf(row),
    offset: nanosBetween(traceStart, text(row._time)),
    isError: severityTone(levelOf(row)) === 'bad',
  }));
}
