// Types and requests for detection rules.
import { api } from '#lib/api/index.ts';
import type * as Api from '#lib/api/types.ts';

export type Fault = Api.RuleFault;
export type RuleText = Api.RuleText;

export type Rule = Api.RuleStatus;

/** `text` is empty in a version that deletes the rule. */
export type Version = Api.RuleVersion;

export type RuleDetails = Api.RuleDetails;

export type Report = Api.RulesStored;

export const rulePath = (id: string) => `/rules/${encodeURIComponent(id)}`;
export const severityOf = (rule: Rule) => rule.level || 'medium';

/** The node reports its own problems under these ids. They have no rule document and no evidence events. */
export const isBuiltIn = (id: string) => /^vigil\.(log|receiver|member)\./.test(id);

/** A file of Prometheus's alerting and recording rules, which is stored and enabled as one rule. */
export const isMetricFile = (rule: Rule) => !rule.level && rule.tags?.join() === 'metrics';

/** The stored rule behind an incident. The node's own problems, and alerts that a Prometheus sends, have none. */
export function ruleIdOf({ rule, alert }: Api.Incident): string | undefined {
  if (alert) return alert.file || undefined;
  return isBuiltIn(rule) ? undefined : rule;
}

/** A query has at most 64 KiB, and a link may add conditions. A few Sigma rules are longer as VQL. */
const FILTER_BYTES_MAX = 64_000;

export const linkableQuery = (q = '') => (new Blob([q]).size <= FILTER_BYTES_MAX ? q : '');

export const getRule = (id: string, signal?: AbortSignal) => api.get<RuleDetails>(`/v1${rulePath(id)}`, { signal });

export const lintRules = (rules: RuleText[], signal?: AbortSignal) =>
  api.post<Report>('/v1/lint/rules', { rules }, { signal });

export const storeRules = (rules: RuleText[], activate: boolean) => api.post<Report>('/v1/rules', { rules, activate });
