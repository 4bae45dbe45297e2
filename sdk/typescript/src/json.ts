// JSON with exact integers. Large ones pass through the built-in functions as strings with a random prefix.

/** A value of an event. An integer is a `bigint` only if a `number` could not hold it exactly. */
export type Value = string | number | bigint | boolean | null | Value[] | { [name: string]: Value };

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

export function randomId(): string {
  return crypto.getRandomValues(new Uint32Array(4)).join('_');
}

/** Like `JSON.parse`, but returns integers beyond 2^53 as `bigint`. */
export function parseJson(text: string): unknown {
  if (!/\d{16}/.test(text)) return JSON.parse(text);
  const prefix = randomId();
  const marked = text.replace(STRING_OR_NUMBER, (token) =>
    /^-?\d+$/.test(token) && !Number.isSafeInteger(Number(token)) ? `"${prefix}${token}"` : token,
  );
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(prefix) ? BigInt(value.slice(prefix.length)) : value,
  );
}

/** Like `JSON.stringify`, but writes a `bigint` as a number, and an `Error`, `NaN` or an infinity as text. */
export function stringifyJson(root: unknown): string {
  let prefix = '';
  const text = JSON.stringify(root, (_, value: unknown) => {
    if (value instanceof Error) return value.stack ?? String(value);
    if (typeof value === 'number' && !Number.isFinite(value)) return String(value);
    if (typeof value !== 'bigint') return value;
    prefix ||= randomId();
    return `${prefix}${value}`;
  });
  return prefix ? text.replace(new RegExp(`"${prefix}(-?\\d+)"`, 'g'), '$1') : text;
}

export function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
