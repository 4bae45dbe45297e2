// The search form as URL parameters, and the TraceQL that it stands for.
import type { ReadonlyURLSearchParams } from '$app/state';
import { href, type Params } from '#lib/nav.ts';
import { hourAround } from '#lib/search/url.ts';

/** The keys are also the names of the URL parameters. */
export interface TraceFilter {
  service: string;
  operation: string;
  status: string;
  min: string;
  max: string;
}

export const NO_FILTER: TraceFilter = { service: '', operation: '', status: '', min: '', max: '' };
export const SERVICE = 'resource.service.name';
export const STATUSES = ['error', 'ok', 'unset'];

export function readFilter(params: ReadonlyURLSearchParams): TraceFilter {
  const get = (name: string) => params.get(name) ?? '';
  const status = STATUSES.find((each) => each === get('status')) ?? '';
  return { service: get('service'), operation: get('operation'), status, min: get('min'), max: get('max') };
}

/** A TraceQL duration. It also reads what the pages print, such as `1.5 min`. A bare number is in milliseconds. */
export function durationLiteral(input: string): string | undefined {
  const text = input.trim();
  if (/^\d+(\.\d+)?$/.test(text)) return `${text}ms`;
  if (!/^(\d+(\.\d+)?\s*(ns|us|µs|ms|s|m|min|h)\s*)+$/.test(text)) return undefined;
  return text.replace(/\s/g, '').replaceAll('µ', 'u').replaceAll('min', 'm');
}

export function durationError(input: string): string | undefined {
  return input && !durationLiteral(input) ? 'Enter a duration such as 250ms or 1.5s.' : undefined;
}

/** All conditions apply to the same span. An invalid duration is passed on, so that it fails and is not ignored. */
export function toTraceql({ service, operation, status, min, max }: Partial<TraceFilter>): string {
  // Nearly every trace has some short span, so a duration alone is that of the trace.
  const duration = service || operation ? 'duration' : 'trace:duration';
  const conditions = [
    service && `${SERVICE} = ${JSON.stringify(service)}`,
    operation && `name = ${JSON.stringify(operation)}`,
    status && `status = ${status}`,
    min && `${duration} >= ${durationLiteral(min) ?? min}`,
    max && `${duration} <= ${durationLiteral(max) ?? max}`,
  ].filter(Boolean);
  return conditions.length > 0 ? `{ ${conditions.join(' && ')} }` : '{}';
}

export function attributeName(scope: string, name: string): string {
  return `${scope}.${/^[a-z_][\w.]*$/i.test(name) ? name : JSON.stringify(name)}`;
}

const INTEGER_LIMIT = 2n ** 63n;

/** Whether this may be a 64-bit integer that `parseExact` has turned into text to keep its digits. */
function isLongInteger(value: unknown): value is string {
  if (typeof value !== 'string' || !/^-?[1-9]\d*$/.test(value) || Number.isSafeInteger(Number(value))) return false;
  return BigInt(value) >= -INTEGER_LIMIT && BigInt(value) < INTEGER_LIMIT;
}

/** The search for spans in which an attribute has this value. */
export function valueQuery(attribute: string, value: unknown): string {
  if (isLongInteger(value)) {
    const integer = BigInt(value) === -INTEGER_LIMIT ? 'minInt' : value;
    return `{ ${attribute} = ${integer} || ${attribute} = "${value}" }`;
  }
  // Written out, its rounded digits would be read as an integer.
  const isLargeFloat = typeof value === 'number' && Math.abs(value) > Number.MAX_SAFE_INTEGER;
  return `{ ${attribute} = ${isLargeFloat ? value.toExponential() : JSON.stringify(value)} }`;
}

export const matchesEverything = (query: string) => /^\{\s*\}$/.test(query);

/** The traces of `query` in which any span, not only a matching one, meets a condition. */
export function narrowed(query: string, condition: string): string {
  if (matchesEverything(query)) return `{ ${condition} }`;
  // A comment at the end of the query would swallow the parenthesis.
  const lineEnd = query.includes('//') ? '\n' : '';
  return `(${query}${lineEnd}) && { ${condition} }`;
}

/** A link to a search in the hour around a time. */
export const searchNear = (time: string, params: Params) =>
  href('/traces', { ...params, ...hourAround(Date.parse(time)) });
