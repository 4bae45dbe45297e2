// The model of the policy form, and its conversion from a document's content and to YAML.
export const TARGET_KINDS = ['schedule', 'person', 'group', 'receiver', 'asset'] as const;

export type Target = { kind: string; name: string };
export type Step = { targets: Target[]; wait: string };
export type Policy = { name: string; description: string; steps: Step[]; repeat: string; lastResort: Target[] };

type StoredStep = Partial<Record<(typeof TARGET_KINDS)[number], string | string[]>> & {
  next_step_after?: string;
  escalate_after?: string;
};
export type StoredPolicy = {
  name?: string;
  description?: string;
  steps: StoredStep[];
  repeat?: number;
  last_resort: StoredStep;
};

export const newStep = (kind = 'person'): Step => ({ targets: [{ kind, name: '' }], wait: '15m' });

export const newPolicy = (): Policy => ({
  name: '',
  description: '',
  steps: [newStep('schedule')],
  repeat: '0',
  lastResort: [{ kind: 'receiver', name: '' }],
});

const targetsOf = (step: StoredStep): Target[] =>
  TARGET_KINDS.flatMap((kind) => [step[kind] ?? []].flat().map((name) => ({ kind, name })));

export const fromContent = (content: StoredPolicy): Policy => ({
  name: content.name ?? '',
  description: content.description ?? '',
  steps: content.steps.map((step) => ({
    targets: targetsOf(step),
    wait: step.next_step_after ?? step.escalate_after ?? '15m',
  })),
  repeat: String(content.repeat ?? 0),
  lastResort: targetsOf(content.last_resort),
});

/** JSON is valid YAML, and keeps any text a text. */
const field = (key: string, value: unknown) => `${key}: ${JSON.stringify(value)}`;

function targetLines(targets: Target[]): string[] {
  return TARGET_KINDS.flatMap((kind) => {
    if (kind === 'asset') return targets.some((target) => target.kind === kind) ? [field(kind, 'owner')] : [];
    const names = targets.filter((target) => target.kind === kind && target.name.trim()).map(({ name }) => name.trim());
    return names.length ? [field(kind, names.length === 1 ? names[0] : names)] : [];
  });
}

export function toYaml(policy: Policy): string {
  const lines = [];
  if (policy.name) lines.push(field('name', policy.name));
  if (policy.description) lines.push(field('description', policy.description));
  lines.push('steps:');
  for (const { targets, wait } of policy.steps) {
    // Members of an earlier release know only this name.
    lines.push(`  - ${[...targetLines(targets), field('escalate_after', wait.trim())].join('\n    ')}`);
  }
  lines.push(field('repeat', Number(policy.repeat)));
  lines.push('last_resort:', ...targetLines(policy.lastResort).map((line) => `  ${line}`));
  return `${lines.join('\n')}\n`;
}
