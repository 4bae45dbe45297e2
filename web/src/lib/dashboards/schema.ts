// The dashboard document and its validation. The node stores any JSON object with a title, so nothing is trusted.
import { resolveTime } from '$lib/time-range';
import { UNIT_NAMES, type Unit } from './units';

export const PANEL_TYPES = ['line', 'column', 'bar', 'number', 'table', 'logs'] as const;
export const METRIC_TYPES = ['line', 'column', 'bar', 'number', 'table'] as const;
export const CLASSES = ['logs', 'audit', 'findings', 'traces'] as const;
/** Panels flow through a grid of this many columns, in the order of the document. */
export const GRID_COLUMNS = 12;

/** A panel with a VQL query. */
export interface EventPanel {
  title: string;
  type: (typeof PANEL_TYPES)[number];
  query: string;
  class: (typeof CLASSES)[number];
  /** In grid columns. */
  width: number;
}

export interface MetricQuery {
  query: string;
  /** The name of each series, in which `{{label}}` stands for the label's value. May be empty. */
  legend: string;
}

/** A panel with PromQL queries. */
export interface MetricPanel {
  title: string;
  type: (typeof METRIC_TYPES)[number];
  class: 'metrics';
  width: number;
  unit: Unit;
  queries: MetricQuery[];
}

export type Panel = EventPanel | MetricPanel;

export const isOverTime = ({ type }: Panel) => type === 'line' || type === 'column';

export interface Variable {
  name: string;
  /** The fields whose values it offers and filters by. Without any, and without a label, it is free text. */
  fields: string[];
  /** The label of metrics whose values it offers. */
  label?: string;
  /** A selector of the series that those values are taken from. It may use other variables. */
  series?: string;
  /** There is no "All": the first value is chosen until the user chooses another. */
  required?: boolean;
}

export interface Dashboard {
  /** 2 if it uses metrics. Releases that know only 1 then say that it needs a newer one. */
  version: 1 | 2;
  title: string;
  description: string;
  /** The start of the default time range. */
  from: string;
  variables: Variable[];
  panels: Panel[];
}

// Every panel and variable sends queries when the dashboard opens.
export const PANELS_MAX = 50;
export const VARIABLES_MAX = 10;
export const QUERIES_MAX = 6;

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

const WIDTHS = Array.from({ length: GRID_COLUMNS - 1 }, (_, index) => index + 2);

function parseMetricQuery(value: unknown, path: string): MetricQuery {
  const { query, legend = '' } = object(value, path, ['query', 'legend']);
  if (typeof legend !== 'string') fail(`${path}.legend`, 'a string');
  return { query: text(query, `${path}.query`), legend };
}

function parseMetricPanel(value: unknown, path: string): MetricPanel {
  const panel = object(value, path, ['title', 'type', 'class', 'width', 'unit', 'queries']);
  const queries = list(panel.queries, `${path}.queries`, QUERIES_MAX, parseMetricQuery);
  if (queries.length === 0) fail(`${path}.queries`, 'a list of at least one query');
  return {
    title: text(panel.title, `${path}.title`),
    type: choice(panel.type, `${path}.type`, METRIC_TYPES),
    class: 'metrics',
    width: choice(panel.width ?? 6, `${path}.width`, WIDTHS),
    unit: choice(panel.unit ?? 'none', `${path}.unit`, UNIT_NAMES),
    queries,
  };
}

function parsePanel(value: unknown, path: string): Panel {
  if ((value as { class?: unknown } | null)?.class === 'metrics') return parseMetricPanel(value, path);
  const panel = object(value, path, ['title', 'type', 'query', 'class', 'width']);
  return {
    title: text(panel.title, `${path}.title`),
    type: choice(panel.type, `${path}.type`, PANEL_TYPES),
    query: text(panel.query, `${path}.query`),
    class: choice(panel.class ?? 'logs', `${path}.class`, CLASSES),
    width: choice(panel.width ?? 6, `${path}.width`, WIDTHS),
  };
}

function parseVariable(value: unknown, path: string): Variable {
  const variable = object(value, path, ['name', 'fields', 'label', 'series', 'required']);
  const name = text(variable.name, `${path}.name`);
  if (!/^[a-z]\w*$/i.test(name)) fail(`${path}.name`, 'a letter followed by letters, digits or underscores');
  const fields = list(variable.fields ?? [], `${path}.fields`, 5, text);
  if (variable.label === undefined) {
    if (variable.series !== undefined || variable.required !== undefined) fail(`${path}.label`, 'given');
    return { name, fields };
  }
  if (fields.length > 0) fail(`${path}.fields`, 'empty for a variable with a label');
  return {
    name,
    fields,
    label: text(variable.label, `${path}.label`),
    series: variable.series === undefined ? undefined : text(variable.series, `${path}.series`),
    required: choice(variable.required ?? false, `${path}.required`, [true, false]),
  };
}

/** Sets the lowest version that can hold the dashboard, so that older members can show it whenever possible. */
export function withVersion(dashboard: Omit<Dashboard, 'version'>): Dashboard {
  const { title, description, from, variables, panels } = dashboard;
  const usesMetrics = panels.some((panel) => panel.class === 'metrics') || variables.some(({ label }) => label);
  return { version: usesMetrics ? 2 : 1, title, description, from, variables, panels };
}

/** Fills in defaults, or throws an error that names the first invalid value. */
export function parseDashboard(value: unknown): Dashboard {
  // Checked first, because a newer format also has unknown keys.
  const version = (value as { version?: unknown } | null)?.version ?? 1;
  if (version !== 1 && version !== 2) fail('version', '1 or 2; a newer version of Vigil may have saved this dashboard');
  const document = object(value, 'dashboard', ['version', 'title', 'description', 'from', 'variables', 'panels']);
  const { description = '' } = document;
  if (typeof description !== 'string') fail('description', 'a string');
  const from = text(document.from ?? '-1h', 'from');
  if (resolveTime(from) === undefined) fail('from', 'a time such as -24h');
  const variables = list(document.variables ?? [], 'variables', VARIABLES_MAX, parseVariable);
  const names = new Set(['interval', ...variables.map(({ name }) => name)]);
  if (names.size <= variables.length) fail('variables', 'uniquely named, and none may be called interval');
  const panels = list(document.panels ?? [], 'panels', PANELS_MAX, parsePanel);
  return withVersion({ title: text(document.title, 'title'), description, from, variables, panels });
}

export const copyOf = (dashboard: Dashboard): Dashboard => ({ ...dashboard, title: `${dashboard.title} (copy)` });
