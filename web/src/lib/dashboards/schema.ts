// The dashboard document and its validation. The node stores any JSON object with a title, so nothing is trusted.
import { resolveTime } from '#lib/time-range.ts';
import { AXES, compile, LINE_STYLES, type Override } from './overrides';
import { COLOR_NAMES, isColor } from './strokes';
import { UNIT_NAMES, type Unit } from './units';

export const PANEL_TYPES = ['line', 'column', 'bar', 'number', 'table', 'logs'] as const;
export const METRIC_TYPES = ['line', 'column', 'bar', 'number', 'table', 'heatmap'] as const;
export const LOKI_TYPES = [...METRIC_TYPES, 'logs'] as const;
export const CLASSES = ['logs', 'audit', 'findings', 'traces'] as const;
/** Panels flow through a grid of this many columns, in the order of the document. */
export const GRID_COLUMNS = 12;
export const WIDTH_MIN = 2;
export const HEIGHT_MIN = 4;
export const HEIGHT_MAX = 30;
export const REDUCERS = ['last', 'sum', 'mean', 'min', 'max', 'count'] as const;
export const REFRESH_INTERVALS = ['5s', '10s', '30s', '1m', '5m', '15m', '1h'];

/** The values from which on a number is marked. */
export interface Thresholds {
  warning?: number;
  critical?: number;
  /** Values below them are marked instead. */
  below?: boolean;
}

/** How the numbers of a panel are shown. */
export interface Display {
  unit?: Unit;
  thresholds?: Thresholds;
  /** The value that fills a bar, or the gauge under a number. */
  max?: number;
  /** What a number panel shows instead of certain values, such as "Up" for 1. */
  words?: { value: number; text: string }[];
  overrides?: Override[];
}

interface Tile {
  title: string;
  description?: string;
  /** In grid columns. */
  width: number;
  /** In grid rows. */
  height?: number;
}

/** A note, or the heading of the panels that follow. */
export interface TextPanel extends Tile {
  type: 'text' | 'section';
  class?: undefined;
  text?: string;
  /** The panels of a section are hidden, and run no queries, until it is opened. */
  collapsed?: boolean;
}

/** A panel with a VQL query. */
export interface EventPanel extends Tile, Display {
  type: (typeof PANEL_TYPES)[number];
  query: string;
  class: (typeof CLASSES)[number];
}

export interface MetricQuery {
  query: string;
  /** The name of each series, in which `{{label}}` stands for the label's value. May be empty. */
  legend: string;
  /** What overrides call it. */
  id?: string;
}

/** A panel with queries in PromQL or, for the class `loki`, in LogQL. */
export interface MetricPanel extends Tile, Display {
  type: (typeof LOKI_TYPES)[number];
  class: 'metrics' | 'loki';
  unit: Unit;
  queries: MetricQuery[];
  /** Turns the values of the whole time range into one. Without it, the queries are evaluated at its end. */
  reduce?: (typeof REDUCERS)[number];
  /** A heat map counts the values in ranges of its own, instead of having a row for each bucket or series. */
  distribution?: boolean;
}

export type QueryPanel = EventPanel | MetricPanel;
export type Panel = QueryPanel | TextPanel;

export const classesOf = (panels: Pick<Panel, 'class'>[]) =>
  [...new Set(panels.flatMap((panel) => panel.class ?? []))].sort();

export const isOverTime = ({ type }: Pick<Panel, 'type'>) => type === 'line' || type === 'column' || type === 'heatmap';

export interface Variable {
  name: string;
  /** The fields whose values it offers and filters by. Without any, and without a label, it is free text. */
  fields: string[];
  /** Shown instead of the name. */
  title?: string;
  /** A fixed list of values. */
  options?: string[];
  /** The value until the user chooses another. */
  default?: string;
  /** The label whose values it offers, or `*` for the names of labels. It may be another variable. */
  label?: string;
  /** A selector of the series that those values are taken from. It may use other variables. */
  series?: string;
  /** There is no "All": the first value is chosen until the user chooses another. */
  required?: boolean;
  /** Whether it takes several values. By default it does, unless it is required. */
  multiple?: boolean;
  /** The label is one of log streams, not of metrics. */
  loki?: boolean;
  /** Keeps the label's values that match, or of each the first group. */
  regex?: string;
  /** "All" stands for the values that it offers, not for any value. */
  listed?: boolean;
  /** In PromQL and LogQL, the value may be a regular expression, and an empty one stays empty. */
  verbatim?: boolean;
  hidden?: boolean;
}

export interface Dashboard {
  /** The lowest that can hold it. Releases that do not know the version say that it needs a newer one. */
  version: 1 | 2 | 3;
  title: string;
  description: string;
  /** The start of the default time range. */
  from: string;
  /** The default interval of auto-refresh. */
  refresh?: string;
  variables: Variable[];
  panels: Panel[];
}

export const PANELS_MAX = 300;
export const VARIABLES_MAX = 30;
export const QUERIES_MAX = 26;
export const OVERRIDES_MAX = 100;
const OPTIONS_MAX = 1000;

function fail(path: string, expected: string): never {
  throw new Error(`\`${path}\` must be ${expected}`);
}

/** Unknown keys are refused: they are typing errors, and saving would drop them silently. */
function object(value: unknown, path: string, keys: string[]): Record<string, unknown> {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) fail(path, 'an object');
  const unknown = Object.keys(value).find((key) => !keys.includes(key));
  if (unknown !== undefined) throw new Error(`\`${path}\` has the unknown key \`${unknown}\``);
  return value as Record<string, unknown>;
}

function text(value: unknown, path: string): string {
  return typeof value === 'string' && value.trim() ? value : fail(path, 'a non-empty string');
}

function list<T>(value: unknown, path: string, max: number, item: (value: unknown, path: string) => T): T[] {
  if (!Array.isArray(value) || value.length > max) fail(path, `a list of at most ${max} items`);
  return value.map((each, index) => item(each, `${path}[${index}]`));
}

function choice<T>(value: unknown, path: string, choices: readonly T[]): T {
  return choices.find((each) => each === value) ?? fail(path, `one of ${choices.join(', ')}`);
}

type Parser<T> = (value: unknown, path: string) => T;
type Parsers = Record<string, Parser<unknown>>;

const flag: Parser<boolean> = (value, path) => choice(value, path, [true, false]);
const number: Parser<number> = (value, path) => (Number.isFinite(value) ? Number(value) : fail(path, 'a number'));
const oneOf =
  <T>(choices: readonly T[]): Parser<T> =>
  (value, path) =>
    choice(value, path, choices);
const between =
  (min: number, max: number): Parser<number> =>
  (value, path) => {
    const fits = typeof value === 'number' && Number.isInteger(value) && value >= min && value <= max;
    return fits ? value : fail(path, `a whole number from ${min} to ${max}`);
  };

function pattern(value: unknown, path: string): string {
  try {
    return new RegExp(text(value, path)).source;
  } catch {
    return fail(path, 'a regular expression');
  }
}

/** Parses the keys that have a value, and leaves out the others. */
function optional<P extends Parsers>(from: Record<string, unknown>, path: string, parsers: P) {
  const given = Object.keys(parsers).filter((key) => from[key] !== undefined);
  const entries = given.map((key) => [key, parsers[key](from[key], `${path}.${key}`)]);
  return Object.fromEntries(entries) as { [K in keyof P]?: ReturnType<P[K]> };
}

function thresholds(value: unknown, path: string): Thresholds {
  const parsers = { warning: number, critical: number, below: flag };
  return optional(object(value, path, Object.keys(parsers)), path, parsers);
}

function word(value: unknown, path: string) {
  const given = object(value, path, ['value', 'text']);
  return { value: number(given.value, `${path}.value`), text: text(given.text, `${path}.text`) };
}

const words = (value: unknown, path: string) => list(value, path, OPTIONS_MAX, word);

function color(value: unknown, path: string): string {
  return typeof value === 'string' && isColor(value)
    ? value
    : fail(path, `#rrggbb or one of ${COLOR_NAMES.join(', ')}`);
}

function namePattern(value: unknown, path: string): string {
  const written = text(value, path);
  try {
    compile(written);
  } catch {
    fail(path, 'a regular expression');
  }
  return written;
}

const OVERRIDE = {
  name: text,
  regex: namePattern,
  query: text,
  rename: text,
  unit: oneOf(UNIT_NAMES),
  color,
  axis: oneOf(AXES),
  line: oneOf(LINE_STYLES),
  stacked: flag,
  negative: flag,
  hidden: flag,
};

export function parseOverride(value: unknown, path: string): Override {
  return optional(object(value, path, Object.keys(OVERRIDE)), path, OVERRIDE);
}

const overrides = (value: unknown, path: string) => list(value, path, OVERRIDES_MAX, parseOverride);

const DISPLAY = { unit: oneOf(UNIT_NAMES), thresholds, max: number, words, overrides };
const TILE_KEYS = ['title', 'description', 'type', 'width', 'height'];
const QUERY_PANEL_KEYS = [...TILE_KEYS, 'class', ...Object.keys(DISPLAY)];

function parseTile(panel: Record<string, unknown>, path: string): Tile {
  return {
    title: text(panel.title, `${path}.title`),
    width: between(WIDTH_MIN, GRID_COLUMNS)(panel.width ?? 6, `${path}.width`),
    ...optional(panel, path, { description: text, height: between(HEIGHT_MIN, HEIGHT_MAX) }),
  };
}

function parseMetricQuery(value: unknown, path: string): MetricQuery {
  const { query, legend = '', id } = object(value, path, ['query', 'legend', 'id']);
  if (typeof legend !== 'string') fail(`${path}.legend`, 'a string');
  return { query: text(query, `${path}.query`), legend, ...optional({ id }, path, { id: text }) };
}

function parseMetricPanel(value: unknown, path: string, source: MetricPanel['class']): MetricPanel {
  const panel = object(value, path, [...QUERY_PANEL_KEYS, 'queries', 'reduce', 'distribution']);
  const queries = list(panel.queries, `${path}.queries`, QUERIES_MAX, parseMetricQuery);
  if (queries.length === 0) fail(`${path}.queries`, 'a list of at least one query');
  return {
    ...parseTile(panel, path),
    type: choice(panel.type, `${path}.type`, source === 'loki' ? LOKI_TYPES : METRIC_TYPES),
    class: source,
    unit: 'none',
    queries,
    ...optional(panel, path, { ...DISPLAY, reduce: oneOf(REDUCERS), distribution: flag }),
  };
}

function parseTextPanel(value: unknown, path: string, type: TextPanel['type']): TextPanel {
  const panel = object(value, path, [...TILE_KEYS, type === 'text' ? 'text' : 'collapsed']);
  const tile = parseTile(type === 'text' ? panel : { title: panel.title, width: GRID_COLUMNS }, path);
  return { ...tile, type, ...optional(panel, path, { text, collapsed: flag }) };
}

export function parsePanel(value: unknown, path: string): Panel {
  const { class: source, type } = (value ?? {}) as Record<string, unknown>;
  if (type === 'text' || type === 'section') return parseTextPanel(value, path, type);
  if (source === 'metrics' || source === 'loki') return parseMetricPanel(value, path, source);
  const panel = object(value, path, [...QUERY_PANEL_KEYS, 'query']);
  return {
    ...parseTile(panel, path),
    type: choice(type, `${path}.type`, PANEL_TYPES),
    query: text(panel.query, `${path}.query`),
    class: choice(source ?? 'logs', `${path}.class`, CLASSES),
    ...optional(panel, path, DISPLAY),
  };
}

const VARIABLE = {
  title: text,
  options: (value: unknown, path: string) => list(value, path, OPTIONS_MAX, text),
  default: text,
  label: text,
  series: text,
  regex: pattern,
  required: flag,
  multiple: flag,
  loki: flag,
  listed: flag,
  verbatim: flag,
  hidden: flag,
};

export function parseVariable(value: unknown, path: string): Variable {
  const variable = object(value, path, ['name', 'fields', ...Object.keys(VARIABLE)]);
  const name = text(variable.name, `${path}.name`);
  if (!/^[a-z]\w*$/i.test(name)) fail(`${path}.name`, 'a letter followed by letters, digits or underscores');
  const fields = list(variable.fields ?? [], `${path}.fields`, 5, text);
  const rest = optional(variable, path, VARIABLE);
  const needsLabel = rest.series || rest.regex || rest.loki || (rest.required && !rest.options);
  if (needsLabel && !rest.label) fail(`${path}.label`, 'given');
  if (rest.label && fields.length > 0) fail(`${path}.fields`, 'empty for a variable with a label');
  return { name, fields, ...rest };
}

const hasOnly = (item: object, keys: string[]) => Object.keys(item).every((key) => keys.includes(key));

function fitsFirstRelease({ refresh, variables, panels }: Omit<Dashboard, 'version'>): boolean {
  if (refresh || panels.length > 50 || variables.length > 10) return false;
  const isPlain = (panel: Panel) => 'query' in panel && hasOnly(panel, ['title', 'type', 'query', 'class', 'width']);
  return panels.every(isPlain) && variables.every((variable) => hasOnly(variable, ['name', 'fields']));
}

function needsVersion3(panel: Panel): boolean {
  const hasQueryIds = 'queries' in panel && panel.queries.some(({ id }) => id);
  return (
    hasQueryIds || panel.type === 'heatmap' || ['description', 'overrides', 'distribution'].some((key) => key in panel)
  );
}

function lowestVersion(dashboard: Omit<Dashboard, 'version'>): Dashboard['version'] {
  if (dashboard.panels.some(needsVersion3)) return 3;
  return fitsFirstRelease(dashboard) ? 1 : 2;
}

/** Sets the lowest version that can hold the dashboard, so that older members can show it whenever possible. */
export function withVersion(dashboard: Omit<Dashboard, 'version'>): Dashboard {
  const { title, description, from, refresh, variables, panels } = dashboard;
  const version = lowestVersion(dashboard);
  return { version, title, description, from, ...(refresh && { refresh }), variables, panels };
}

/** Fills in defaults, or throws an error that names the first invalid value. */
export function parseDashboard(value: unknown): Dashboard {
  // Checked first, because a newer format also has unknown keys.
  const version = (value as { version?: unknown } | null)?.version ?? 1;
  if (version !== 1 && version !== 2 && version !== 3)
    fail('version', '1, 2 or 3; a newer version of Vigil may have saved this dashboard');
  const document = object(value, 'dashboard', [
    'version',
    'title',
    'description',
    'from',
    'refresh',
    'variables',
    'panels',
  ]);
  const { description = '' } = document;
  if (typeof description !== 'string') fail('description', 'a string');
  const from = text(document.from ?? '-1h', 'from');
  if (resolveTime(from) === undefined) fail('from', 'a time such as -24h');
  const variables = list(document.variables ?? [], 'variables', VARIABLES_MAX, parseVariable);
  const names = new Set(['interval', ...variables.map(({ name }) => name)]);
  if (names.size <= variables.length) fail('variables', 'uniquely named, and none may be called interval');
  const panels = list(document.panels ?? [], 'panels', PANELS_MAX, parsePanel);
  const { refresh } = optional(document, 'dashboard', { refresh: oneOf(REFRESH_INTERVALS) });
  return withVersion({ title: text(document.title, 'title'), description, from, refresh, variables, panels });
}

export const copyOf = (dashboard: Dashboard): Dashboard => ({ ...dashboard, title: `${dashboard.title} (copy)` });
