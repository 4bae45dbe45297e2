// Trace and span IDs as people, log events and exemplars write them, and the links that they make.
import { href } from '#lib/nav.ts';
import { cellOf } from '#lib/search/common.ts';
import { get, text, type Row } from '#lib/search/row.ts';

export interface TraceReference {
  traceId: string;
  spanId?: string;
}

const TRACE_DIGITS = 32;
const SPAN_DIGITS = 16;
const SPAN_FIELDS = 'span_id span.id spanId spanID spanid SpanId otelSpanID dd.span_id fields.span_id'.split(' ');
const UUID = /^\w{8}(?:-\w{4}){3}-\w{12}$/;
const TRACEPARENT = /^[\da-f]{2}-([\da-f]{32})-[\da-f]{16}-[\da-f]{2}$/i;

/** Lower-case hexadecimal of full length. Loggers write zeros outside of a trace, so those are no ID. */
function normalize(id: string, digits: number): string | undefined {
  const isValid = id.length <= digits && /^[\da-f]+$/i.test(id) && /[^0]/.test(id);
  return isValid ? id.toLowerCase().padStart(digits, '0') : undefined;
}

/** Reads hexadecimal digits, a UUID or a `traceparent` header. */
export function parseTraceId(input: string): string | undefined {
  const id = input.trim();
  if (UUID.test(id)) return normalize(id.replaceAll('-', ''), TRACE_DIGITS);
  return normalize(TRACEPARENT.exec(id)?.[1] ?? id, TRACE_DIGITS);
}

/** For inputs that also take other text, where `face` or `500` is not meant as an ID. */
export const pastedTraceId = (input: string) => (input.trim().length >= 15 ? parseTraceId(input) : undefined);

/** Datadog's libraries write 64-bit IDs as decimal numbers. */
function asHex(field: string, id: string): string {
  return field.startsWith('dd.') && /^\d{1,20}$/.test(id) ? BigInt(id).toString(16) : id;
}

export function spanIdOf(row: Row): string | undefined {
  const field = SPAN_FIELDS.find((name) => get(row, name));
  return field && normalize(asHex(field, text(get(row, field))), SPAN_DIGITS);
}

/** The trace that an event or an exemplar names, and the field that does so. */
export function traceOf(row: Row): (TraceReference & { field: string }) | undefined {
  const { name: field = '', text: id } = cellOf(row, 'trace_id');
  const traceId = parseTraceId(asHex(field, id));
  return traceId ? { traceId, spanId: spanIdOf(row), field } : undefined;
}

/** The ways in which log events may write a normalized ID. */
export function spellingsOf(traceId: string): string[] {
  const lowHalf = traceId.slice(TRACE_DIGITS / 2);
  const unpadded = traceId.replace(/^0+/, '');
  const uuid = traceId.replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-');
  const hex = [traceId, unpadded, unpadded.padStart(lowHalf.length, '0'), uuid];
  const decimal = /[^0]/.test(lowHalf) ? [BigInt(`0x${lowHalf}`).toString()] : [];
  return [...new Set([...hex, ...hex.map((id) => id.toUpperCase()), ...decimal])];
}

export const shortId = (traceId: string) => traceId.replace(/^0{8,}/, '').slice(0, 8);

export const traceHref = ({ traceId, spanId }: TraceReference) => href(`/traces/${traceId}`, { span: spanId });
