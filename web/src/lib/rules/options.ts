// The lists that the forms and backtests of rules share.
import { capitalize } from '#lib/format.ts';
import { SEVERITIES } from '#lib/incidents/api.ts';

export type Options = { value: string; label: string }[];

export const LEVELS = SEVERITIES.map((value) => ({ value, label: capitalize(value) }));

export const DURATIONS = [
  { value: '1m', label: '1 minute' },
  { value: '5m', label: '5 minutes' },
  { value: '15m', label: '15 minutes' },
  { value: '1h', label: '1 hour' },
  { value: '1d', label: '1 day' },
];

export const RANGES = [
  { value: '-1h', label: 'Last hour' },
  { value: '-1d', label: 'Last 24 hours' },
  { value: '-7d', label: 'Last 7 days' },
  { value: '-30d', label: 'Last 30 days' },
];

/** A search or a stored document may bring a value that the list lacks. */
export const including = (options: Options, value: string, label = value) =>
  options.some((option) => option.value === value) ? options : [...options, { value, label }];

export const labelOf = (options: Options, value: string) => options.find((option) => option.value === value)?.label;
