// The units of values, and how a value is written in each.
import { formatNumber } from '#lib/format.ts';

export const UNITS = {
  none: 'Number',
  percent: 'Percent (0–100)',
  ratio: 'Percent (0–1)',
  bytes: 'Bytes',
  'bytes/s': 'Bytes per second',
  'bits/s': 'Bits per second',
  seconds: 'Seconds',
  milliseconds: 'Milliseconds',
  microseconds: 'Microseconds',
  nanoseconds: 'Nanoseconds',
  '1/s': 'Per second',
  hertz: 'Hertz',
  watts: 'Watts',
  celsius: 'Degrees Celsius',
};

export type Unit = keyof typeof UNITS;

export const UNIT_NAMES = Object.keys(UNITS) as Unit[];
export const UNIT_OPTIONS = UNIT_NAMES.map((value) => ({ value, label: UNITS[value] }));

/** A multiple of a unit, such as MiB. */
interface Multiple {
  size: number;
  suffix: string;
}

const powers = (base: number, suffixes: string[]): Multiple[] =>
  suffixes.map((suffix, power) => ({ size: base ** power, suffix }));

const DECIMAL = ['', 'k', 'M', 'G', 'T', 'P', 'E'];
const BINARY = [' B', ' KiB', ' MiB', ' GiB', ' TiB', ' PiB', ' EiB'];
const SECONDS: Multiple[] = [
  { size: 1e-9, suffix: ' ns' },
  { size: 1e-6, suffix: ' µs' },
  { size: 1e-3, suffix: ' ms' },
  { size: 1, suffix: ' s' },
  { size: 60, suffix: ' min' },
  { size: 3600, suffix: ' h' },
  { size: 86_400, suffix: ' d' },
];
const withPrefixes = (symbol: string) =>
  powers(
    1000,
    DECIMAL.map((prefix) => ` ${prefix}${symbol}`),
  );
const perSecond = ({ size, suffix }: Multiple) => ({ size, suffix: `${suffix}/s` });

/** In ascending order. */
export const MULTIPLES: Record<Unit, Multiple[]> = {
  none: powers(1000, DECIMAL),
  percent: [{ size: 1, suffix: '%' }],
  ratio: [{ size: 0.01, suffix: '%' }],
  bytes: powers(1024, BINARY),
  'bytes/s': powers(1024, BINARY).map(perSecond),
  'bits/s': withPrefixes('bit/s'),
  seconds: SECONDS,
  milliseconds: SECONDS.map(({ size, suffix }) => ({ size: size * 1000, suffix })),
  microseconds: SECONDS.map(({ size, suffix }) => ({ size: size * 1e6, suffix })),
  nanoseconds: SECONDS.map(({ size, suffix }) => ({ size: size * 1e9, suffix })),
  hertz: withPrefixes('Hz'),
  watts: withPrefixes('W'),
  celsius: [{ size: 1, suffix: ' °C' }],
  '1/s': powers(1000, DECIMAL).map(perSecond),
};

/** The largest multiple that `value` reaches. Zero is written in the unit itself. */
export function multipleFor(value: number, unit: Unit): Multiple {
  const multiples = MULTIPLES[unit];
  return multiples.findLast(({ size }) => size <= (Math.abs(value) || 1)) ?? multiples[0];
}

/** Rounds to `digits` significant digits, but never within the integer part. */
export function formatIn(value: number, { size, suffix }: Multiple, digits: number): string {
  if (!Number.isFinite(value)) return Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf';
  const scaled = value / size;
  const magnitude = Math.abs(scaled);
  if (magnitude >= 1e7 || (magnitude > 0 && magnitude < 1e-5)) {
    return scaled.toExponential(digits - 1).replace(/\.?0+e/, 'e') + suffix;
  }
  const rounded = magnitude >= 10 ** digits ? Math.round(scaled) : Number(scaled.toPrecision(digits));
  return rounded + suffix;
}

export const formatValue = (value: number, unit: Unit, digits = 3) => formatIn(value, multipleFor(value, unit), digits);

/** For results of VQL, in which a plain number is usually a count and keeps all its digits. */
export const formatResult = (value: number, unit: Unit = 'none', digits = 3) =>
  unit === 'none' ? formatNumber(value) : formatValue(value, unit, digits);

const UNITS_BY_NAME: [RegExp, Unit][] = [
  [/(?:^|_)(?:ms|msec|millis|milliseconds)$/, 'milliseconds'],
  [/_us$|(?:^|_)(?:usec|micros|microseconds)$/, 'microseconds'],
  [/_ns$|(?:^|_)(?:nanos|nanoseconds)$|^event_duration$/, 'nanoseconds'],
  [/_s$|(?<!_per)(?:^|_)(?:secs?|seconds)$|^(?:request|upstream_response)_time$/, 'seconds'],
  [/(?:^|_)bytes(?:$|_(?!per))|content_length$/, 'bytes'],
  [/(?:^|_)percent$/, 'percent'],
];

/** The unit that a name such as `took_ms` or `bytesSent` states. */
export function unitOfName(name: string): Unit | undefined {
  const words = name.replace(/(?<=[a-z])(?=[A-Z])|[-. ]/g, '_').toLowerCase();
  return UNITS_BY_NAME.find(([pattern]) => pattern.test(words))?.[1];
}
