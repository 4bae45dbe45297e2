// Opens the text of a rule in a form, and writes back only what was changed there, so that the rest stays as it is.
import { Draft as YamlDraft, isRecord, Literal, pathOf, type Written } from '#lib/forms/draft.ts';
import { conditionOf, groupFields, readCondition, slides, toYaml, type Draft } from './draft';
import { expressionOf, splitCondition, toMetricYaml, unitOfMessage, type MetricDraft } from './metric-draft';

type Path = (string | number)[];
type Mapping = Record<string, unknown>;

/** The text that a form was opened on. A rule that is being made in the form has none. */
interface Source<Values> {
  text: string;
  draft: Values;
  id: string;
  /** The keys that the form has no field for. */
  otherKeys: string[];
}

/** An alerting rule in a file of metric rules. */
export interface AlertPlace {
  path: Path;
  rule: Mapping;
  group: Mapping;
}

export interface EventForm {
  kind: 'events';
  draft: Draft;
  source?: Source<Draft>;
}

export interface MetricForm {
  kind: 'metrics';
  draft: MetricDraft;
  source?: Source<MetricDraft> & { alerts: AlertPlace[]; index: number };
}

/** `reason` completes "The form cannot show this rule, because". */
interface NoForm {
  kind: 'none';
  reason: string;
  source: { text: string };
}

export type Form = EventForm | MetricForm | NoForm;

const EVENT_KEYS = ['id', 'title', 'level', 'query', 'group-by', 'window', 'sliding', 'when'];

export const asText = (value: unknown) => (typeof value === 'string' ? value : '');
export const asMapping = (value: unknown): Mapping => (isRecord(value) ? value : {});
const asList = (value: unknown): unknown[] => (Array.isArray(value) ? value : []);
const keysBeyond = (value: unknown, known: string[]) =>
  Object.keys(asMapping(value)).filter((key) => !known.includes(key));
const noForm = (text: string, reason: string): NoForm => ({ kind: 'none', reason, source: { text } });

/** Of a file with several alerts on metrics, the form shows the one at `index`. */
export function openForm(text: string, index = 0): Form {
  const yaml = new YamlDraft(text);
  if (!yaml.isEditable) return noForm(text, 'its YAML has several documents, an alias or an error');

  const content = yaml.fields([]);
  if (content.groups) return openMetricForm(text, content, alertsOf(content.groups, ['groups']), index);
  const { groups } = asMapping(content.spec);
  if (groups) return openMetricForm(text, content, alertsOf(groups, ['spec', 'groups']), index);
  if (content.detection || content.correlation || content.filter) return noForm(text, 'it is written in Sigma');
  return openEventForm(text, content);
}

function openEventForm(text: string, content: Mapping): Form {
  if (!content.when) return noForm(text, 'it has no condition');
  const condition = readCondition(asText(content.when));
  if (!condition) return noForm(text, `its condition “${asText(content.when)}” needs more fields than the form has`);
  const fields = [content['group-by'] ?? []].flat().map(asText);
  if (fields.some((field) => field.includes(','))) return noForm(text, 'it groups by a field with a comma in its name');
  const draft: Draft = {
    title: asText(content.title),
    query: asText(content.query).trim(),
    level: asText(content.level) || 'medium',
    window: asText(content.window),
    groupBy: fields.join(', '),
    sliding: asText(content.sliding).toLowerCase() === 'true',
    ...condition,
  };
  const source = { text, draft, id: asText(content.id), otherKeys: keysBeyond(content, EVENT_KEYS) };
  return { kind: 'events', draft: { ...draft }, source };
}

function alertsOf(groups: unknown, path: Path): AlertPlace[] {
  const places = asList(groups)
    .map(asMapping)
    .flatMap((group, groupAt) =>
      asList(group.rules).map((rule, at) => ({ path: [...path, groupAt, 'rules', at], rule: asMapping(rule), group })),
    );
  return places.filter(({ rule }) => 'alert' in rule);
}

function openMetricForm(text: string, content: Mapping, alerts: AlertPlace[], wanted: number): Form {
  if (alerts.length === 0) return noForm(text, 'it only records series, and has no alert');
  const index = Math.min(wanted, alerts.length - 1);
  const { rule, group } = alerts[index];
  const summary = asText(asMapping(rule.annotations).summary);
  const draft: MetricDraft = {
    title: asText(rule.alert),
    ...splitCondition(asText(rule.expr), unitOfMessage(summary)),
    pending: asText(rule.for) || '0s',
    level: asText(asMapping(rule.labels).severity ?? asMapping(group.labels).severity) || 'medium',
    summary,
  };
  const otherKeys = [
    ...keysBeyond(rule, ['alert', 'expr', 'for', 'labels', 'annotations']),
    ...keysBeyond(rule.labels, ['severity']).map((key) => `labels.${key}`),
    ...keysBeyond(rule.annotations, ['summary']).map((key) => `annotations.${key}`),
  ];
  const source = { text, draft, id: asText(content.id), otherKeys, alerts, index };
  return { kind: 'metrics', draft: { ...draft }, source };
}

/** By dotted key. Undefined stands for a key that is left out. */
type RuleValues = Record<string, Written | undefined>;

function eventValues(draft: Draft): RuleValues {
  const fields = groupFields(draft);
  return {
    title: draft.title.trim(),
    level: draft.level,
    query: draft.query.trim() || '*',
    'group-by': fields.length > 0 ? fields : undefined,
    window: draft.window,
    sliding: slides(draft) ? new Literal('true') : undefined,
    when: conditionOf(draft),
  };
}

const metricValues = (draft: MetricDraft): RuleValues => ({
  alert: draft.title.trim(),
  expr: expressionOf(draft),
  for: draft.pending,
  'labels.severity': draft.level,
  'annotations.summary': draft.summary || undefined,
});

function withChanges(text: string, path: Path, before: RuleValues, after: RuleValues): string {
  const changed = Object.keys(after).filter((key) => JSON.stringify(before[key]) !== JSON.stringify(after[key]));
  if (changed.length === 0) return text;
  const yaml = new YamlDraft(text);
  for (const key of changed) {
    const place = pathOf(...path, ...key.split('.'));
    const value = after[key];
    if (value === undefined) yaml.remove(place);
    else yaml.set(place, value);
  }
  return yaml.toString();
}

export function textOf(form: Form): string {
  if (form.kind === 'none') return form.source.text;
  if (form.kind === 'events') {
    const { draft, source } = form;
    return source ? withChanges(source.text, [], eventValues(source.draft), eventValues(draft)) : toYaml(draft);
  }
  const { draft, source } = form;
  if (!source) return toMetricYaml(draft);
  const { path, group } = source.alerts[source.index];
  const text = withChanges(source.text, path, metricValues(source.draft), metricValues(draft));
  // The list of rules shows a file by its group, which the form has named after the alert.
  const sharesTitle = source.id !== '' && source.alerts.length === 1 && group.name === source.draft.title;
  if (!sharesTitle || draft.title === source.draft.title) return text;
  return withChanges(text, path.slice(0, -2), {}, { name: draft.title.trim() });
}
