// Reads and writes a threshold as people write it and as a chart's axis shows it: `500ms`, `10 GiB`, `90%`.
import { formatIn, MULTIPLES, type Unit } from '#lib/dashboards/units.ts';

const NUMBER_AND_SUFFIX = /^([-+]?(?:\d+\.?\d*|\.\d+)(?:e[-+]?\d+)?)\s*(.*)$/i;
const DECIMAL_BYTES = ['kB', 'MB', 'GB', 'TB'].map((suffix, index) => ({
  suffix: ` ${suffix}`,
  size: 1000 ** (index + 1),
}));
const DIGITS = 15;

function multiplesOf(unit: Unit) {
  if (!unit.startsWith('bytes')) return MULTIPLES[unit];
  const perTime = unit.slice('bytes'.length);
  return [...MULTIPLES[unit], ...DECIMAL_BYTES.map(({ suffix, size }) => ({ suffix: suffix + perTime, size }))];
}

/** In the unit of the query's values. Undefined if it is no number, or has a suffix of another unit. */
export function parseThreshold(text: string, unit: Unit): number | undefined {
  const [, digits, written] = NUMBER_AND_SUFFIX.exec(text.trim()) ?? [];
  const number = Number(digits);
  if (!Number.isFinite(number)) return undefined;
  // For a share, `80` would mean 8000%, and the alert would never fire.
  if (!written) return unit === 'ratio' && Math.abs(number) > 1 ? undefined : number;

  const isSize = unit.startsWith('bytes');
  function plain(suffix: string): string {
    const bare = suffix.trim().replace('µ', 'u').replace(/\/s$/, '');
    // Elsewhere the case matters: `5m` must not become five million.
    return isSize ? bare.toLowerCase() : bare;
  }
  const multiple = multiplesOf(unit).find(({ suffix }) => plain(suffix) === plain(written));
  // Rounding keeps 7% from becoming 0.07000000000000001.
  return multiple && Number((number * multiple.size).toPrecision(DIGITS));
}

/** The shortest text that `parseThreshold` reads as exactly this value. */
export function writeThreshold(value: number, unit: Unit): string {
  if (unit === 'none' || value === 0) return String(value);
  const texts = multiplesOf(unit)
    .filter(({ size }, index) => index === 0 || size <= Math.abs(value))
    .map((multiple) => formatIn(value, multiple, DIGITS))
    .filter((text) => parseThreshold(text, unit) === value);
  return texts.toSorted((a, b) => a.length - b.length).at(0) ?? String(value);
}

export function exampleThreshold(unit: Unit): string {
  if (unit.endsWith('seconds')) return '500 ms';
  const examples: Partial<Record<Unit, string>> = {
    bytes: '2 GiB',
    'bytes/s': '5 MiB/s',
    ratio: '90%',
    percent: '90%',
  };
  return examples[unit] ?? '2.5';
}
