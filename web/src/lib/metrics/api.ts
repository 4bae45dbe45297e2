// The Prometheus API under `/api/v1`. Its shapes are Prometheus's, so they are not among the generated types.
import { ApiError, request, type Params } from '#lib/api/index.ts';
import { isPlainLabel, selectorOf } from './promql';

export type Labels = Record<string, string>;

export interface NativeHistogram {
  count: string;
  sum: string;
  /** Which ends belong to the bucket (0 upper, 1 lower, 2 neither, 3 both), its bounds and its count. */
  buckets?: [number, string, string, string][];
}

/** A time in seconds, and a value. */
export type Sample = [number, string | NativeHistogram];

export type QueryData =
  | { resultType: 'scalar' | 'string'; result: Sample }
  | { resultType: 'vector'; result: { metric: Labels; value?: Sample; histogram?: Sample }[] }
  | { resultType: 'matrix'; result: { metric: Labels; values?: Sample[]; histograms?: Sample[] }[] };

export interface Reply<T> {
  data: T;
  warnings?: string[];
  infos?: string[];
  /** When the node answered, in milliseconds by its own clock. */
  answeredAt: number;
}

export interface Metadata {
  type: string;
  help: string;
  unit: string;
}

export interface Count {
  name: string;
  value: number;
}

export interface Cardinality {
  headStats: { numSeries: number; numLabelPairs: number };
  seriesCountByMetricName: Count[];
  labelValueCountByLabelName: Count[];
  seriesCountByLabelValuePair: Count[];
  memoryInBytesByLabelName: Count[];
}

export interface Target {
  labels: Labels;
  scrapePool: string;
  scrapeUrl: string;
  health: string;
  lastError: string;
  lastScrape: string;
  /** In seconds. */
  lastScrapeDuration: number;
  scrapeInterval: string;
  /** The name of the node that scrapes it; empty if that is not known yet. */
  scrapedBy: string;
  /** This node leaves it to another. */
  standby: boolean;
}

export interface MetricRule {
  type: 'alerting' | 'recording';
  name: string;
  query: string;
  /** `ok`, `err`, or `unknown` before the first evaluation and while a site is missing. */
  health: string;
  lastError?: string;
  /** The progress of a rule with `anomaly_score` that cannot judge any series yet. */
  learning?: string;
  lastEvaluation: string;
  /** How long the condition must hold, in seconds. Only alerting rules have this and the following. */
  duration?: number;
  state?: string;
  alerts?: { state: string }[];
}

export interface RuleGroup {
  name: string;
  file: string;
  /** In seconds. */
  interval: number;
  rules: MetricRule[];
}

/** In milliseconds since the epoch. */
export interface Period {
  from: number;
  to: number;
}

export const NAMES_MAX = 40_000;
export const VALUES_MAX = 1000;

/** Prometheus's API gives the year 1 for "never". */
export const hasHappened = (time: string) => Date.parse(time) > 0;

async function read<T>(response: Response): Promise<Reply<T>> {
  const answeredAt = Date.parse(response.headers.get('date') ?? '') || Date.now();
  return { ...(await response.json()), answeredAt };
}

async function get<T>(path: string, params: Params, signal?: AbortSignal): Promise<Reply<T>> {
  return read(await request('GET', `/api/v1/${path}`, undefined, { params, signal }));
}

/** Queries are posted, since they may be longer than a URL. */
export async function post<T>(
  path: string,
  form: Record<string, string | number>,
  signal: AbortSignal,
  root = '/api/v1',
) {
  const body = new URLSearchParams(Object.entries(form).map(([name, value]) => [name, String(value)])).toString();
  const headers = { 'Content-Type': 'application/x-www-form-urlencoded' };
  return read<T>(await request('POST', `${root}/${path}`, body, { headers, signal }));
}

const periodParams = ({ from, to }: Period) => ({ start: from / 1000, end: to / 1000 });

/** Prometheus's way to write any label name in a path. */
function escapeLabel(name: string): string {
  if (isPlainLabel(name) && !name.startsWith('U__')) return name;
  const escape = (character: string) => (character === '_' ? '__' : `_${character.codePointAt(0)?.toString(16)}_`);
  return `U__${name.replace(/[^a-zA-Z\d]/gu, escape)}`;
}

/** The label names of the series that `selector` matches, or of all. */
export async function fetchLabels(selector: string, period: Period, signal?: AbortSignal): Promise<string[]> {
  const { data } = await get<string[]>('labels', { 'match[]': selector, ...periodParams(period) }, signal);
  return data.filter((name) => name !== '__name__');
}

export async function fetchLabelValues(label: string, selector: string, period: Period, signal?: AbortSignal) {
  const limit = label === '__name__' ? NAMES_MAX : VALUES_MAX;
  const params = { 'match[]': selector, ...periodParams(period), limit: limit + 1 };
  const { data } = await get<string[]>(`label/${escapeLabel(label)}/values`, params, signal);
  return { values: data.slice(0, limit), more: data.length > limit };
}

export interface Metric extends Partial<Metadata> {
  name: string;
}

/** The metrics that have samples in the period, with the type and help of their families. */
export async function fetchMetrics(period: Period, signal?: AbortSignal) {
  const [names, metadata] = await Promise.all([
    fetchLabelValues('__name__', '', period, signal),
    get<Record<string, Metadata[]>>('metadata', { limit_per_metric: 1 }, signal),
  ]);
  const families = new Map(Object.entries(metadata.data));
  const metrics = names.values.map((name): Metric => {
    const family = families.get(name) ?? families.get(name.replace(/_(?:total|bucket|sum|count|info)$/, ''));
    return { name, ...family?.[0] };
  });
  return { metrics, more: names.more };
}

/** Without metadata, only its samples show that a metric is a native histogram. */
export async function isNativeHistogram(metric: string, { to }: Period): Promise<boolean> {
  const query = `histogram_count(${selectorOf(metric)})`;
  const { data } = await get<QueryData>('query', { query, time: to / 1000, limit: 1 });
  return data.result.length > 0;
}

export const fetchCardinality = (limit: number, signal: AbortSignal) =>
  get<Cardinality>('status/tsdb', { limit }, signal);

export const fetchTargets = (signal: AbortSignal) =>
  get<{ activeTargets: Target[] }>('targets', { state: 'active' }, signal);

/** The groups of one rule file, if it is enabled. */
export async function fetchRuleGroups(file: string, signal: AbortSignal): Promise<RuleGroup[]> {
  const { data } = await get<{ groups: RuleGroup[] }>('rules', { 'file[]': file }, signal);
  return data.groups;
}

/** Where an error of the API says that `query` is wrong, as an index, and its message without the position. */
export function readPosition(error: unknown, query: string): { index: number; message: string } | undefined {
  if (!(error instanceof ApiError)) return undefined;
  const found = /^(?:invalid parameter "query": )?(\d+):(\d+): (?:parse error: )?([^]*)/.exec(error.message);
  if (!found) return undefined;
  const lines = query.split('\n').slice(0, Number(found[1]));
  // Columns count characters, of which some take two UTF-16 units.
  const lastLine = [...(lines.pop() ?? '')].slice(0, Number(found[2]) - 1).join('');
  return { index: [...lines, lastLine].join('\n').length, message: found[3] };
}
