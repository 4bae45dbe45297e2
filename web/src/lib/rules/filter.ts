// The filters of the rule list.
import type { ReadonlyURLSearchParams } from '$app/state';
import { capitalize, formatNumber } from '#lib/format.ts';
import { isMetricFile, severityOf, type Rule } from './api';

export const needsAttention = (rule: Rule) => rule.problems.length > 0 || rule.latest > 1;

export const STATES = [
  { value: '', label: 'All', test: (rule: Rule) => rule.state !== 'deleted' },
  { value: 'enabled', label: 'Active', test: (rule: Rule) => rule.active_version !== null },
  { value: 'disabled', label: 'Inactive', test: (rule: Rule) => rule.state === 'off' },
  { value: 'problems', label: 'Error or conflict', test: needsAttention },
  { value: 'deleted', label: 'Deleted', test: (rule: Rule) => rule.state === 'deleted' },
];

/** Sigma tags name ATT&CK tactics in words, and techniques, groups and software by number. */
function tacticsOf(rule: Rule): string[] {
  return (rule.tags ?? []).flatMap((tag) => /^attack\.([a-z_-]+)$/.exec(tag)?.[1].replaceAll('_', '-') ?? []);
}

/** Every tactic that a rule names, with the number of enabled rules that cover it. */
export function tacticOptions(rules: Rule[]): { value: string; label: string }[] {
  const enabled = new Map<string, number>();
  for (const rule of rules.filter(STATES[0].test)) {
    for (const tactic of tacticsOf(rule))
      enabled.set(tactic, (enabled.get(tactic) ?? 0) + Number(rule.state === 'active'));
  }
  return [...enabled].sort().map(([value, count]) => ({
    value,
    label: `${capitalize(value.replaceAll('-', ' '))} (${formatNumber(count)} active)`,
  }));
}

export function filterRules(rules: Rule[], params: ReadonlyURLSearchParams): Rule[] {
  const state = STATES.find(({ value }) => value === params.get('state')) ?? STATES[0];
  const [severity, tactic] = [params.get('severity'), params.get('tactic')];
  const words = (params.get('q') ?? '').toLowerCase().split(' ');
  return rules.filter((rule) => {
    if (!state.test(rule) || (severity && (isMetricFile(rule) || severityOf(rule) !== severity))) return false;
    if (tactic && !tacticsOf(rule).includes(tactic)) return false;
    const text = [rule.title, rule.id, ...(rule.tags ?? [])].join(' ').toLowerCase();
    return words.every((word) => text.includes(word));
  });
}
