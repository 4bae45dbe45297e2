// Proposes a new rule from the address of `/rules/new`, and says where it differs from the chart that it comes from.
import type { ReadonlyURLSearchParams } from '$app/state';
import { UNIT_NAMES } from '#lib/dashboards/units.ts';
import type { EventForm, MetricForm } from './form';
import { vqlOfLogql } from './from-logql';
import { draftOf } from './from-search';
import { promqlOfTraceql } from './from-traceql';
import { metricDraftOf, withFixedWindows } from './metric-draft';

interface Remark {
  text: string;
  code?: string;
  tone?: 'warn';
}

interface Proposal {
  form: EventForm | MetricForm;
  remarks: Remark[];
}

function proposeForMetrics(query: string, params: ReadonlyURLSearchParams): Proposal {
  const unit = UNIT_NAMES.find((name) => name === params.get('unit'));
  const draft = metricDraftOf(query, params.get('chart') ?? undefined, unit);
  const text = 'The chart adapts the window of this query to its time range. The alert always looks back 5 minutes.';
  return { form: { kind: 'metrics', draft }, remarks: withFixedWindows(query) === query ? [] : [{ text }] };
}

function proposeForEvents(query: string, params: ReadonlyURLSearchParams): Proposal {
  const { draft, dropped } = draftOf(query);
  draft.title = params.get('chart') ?? draft.title;
  const remarks: Remark[] = [];
  if ((params.get('class') ?? 'logs') !== 'logs') {
    remarks.push({ tone: 'warn', text: 'Rules match log events only. They do not see audit events or findings.' });
  }
  if (dropped.length > 0) {
    const text = 'A rule tests a single number, such as a count or an average, so this part of the query was left out:';
    remarks.push({ text, code: dropped.join(' ') });
  }
  return { form: { kind: 'events', draft }, remarks };
}

function proposeForLogql(code: string, params: ReadonlyURLSearchParams): Proposal {
  const { query, whole } = vqlOfLogql(code);
  const { form, remarks } = proposeForEvents(query, params);
  const text = whole
    ? 'Rules cannot run LogQL, so the query was translated. Check that the preview looks like the chart of this query:'
    : 'This rule does not yet measure what the chart shows. Rules cannot run LogQL, and only the labels and the first line filters of this query were translated:';
  return { form, remarks: [{ text, code, tone: whole ? undefined : 'warn' }, ...remarks] };
}

function proposeForTraceql(traceql: string, params: ReadonlyURLSearchParams): Proposal {
  const { query, dropped } = promqlOfTraceql(traceql);
  const remarks: Remark[] = [
    { text: 'For each service, the alert watches the 95th percentile of its spans’ durations.' },
  ];
  if (dropped.length > 0) {
    const text = 'It can select spans only by service, operation, kind and status, so this was left out:';
    remarks.push({ tone: 'warn', text, code: dropped.join(' && ') });
  }
  return { form: proposeForMetrics(query, params).form, remarks };
}

const PROPOSERS = new Map([
  ['promql', proposeForMetrics],
  ['logql', proposeForLogql],
  ['traceql', proposeForTraceql],
]);

export function propose(query: string, params: ReadonlyURLSearchParams): Proposal {
  const proposer = PROPOSERS.get(params.get('language') ?? '') ?? proposeForEvents;
  const proposal = proposer(query, params);
  // The address may set any field, as it does after a sign-in.
  const fields: Record<string, unknown> = proposal.form.draft;
  for (const [name, value] of params) if (typeof fields[name] === 'string') fields[name] = value;
  return proposal;
}
