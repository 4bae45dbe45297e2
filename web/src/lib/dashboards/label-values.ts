// The values of variables that come from a label of metrics.
import { fetchLabelValues } from '$lib/metrics/api';
import { expand } from '$lib/metrics/template';
import type { Binding, Context } from './variables';

export const lacksValue = ({ required, value }: Binding) => required === true && value === '';

export function valuesOfLabel(label: string, series: string | undefined, context: Context, signal: AbortSignal) {
  return fetchLabelValues(label, expand(series ?? '', context).text, context, signal);
}

/** Gives each required variable without a value its first one. In order, since a selector may use earlier ones. */
export async function withFirstValues(context: Context, signal: AbortSignal): Promise<Context> {
  const bindings = [...context.bindings];
  for (const [index, binding] of bindings.entries()) {
    if (!binding.label || !lacksValue(binding)) continue;
    const { values } = await valuesOfLabel(binding.label, binding.series, { ...context, bindings }, signal);
    bindings[index] = { ...binding, value: values[0] ?? '' };
  }
  return { ...context, bindings };
}

/** The names of the variables whose values depend on `name`, also through others. */
export function dependentsOf(name: string, bindings: Binding[]): string[] {
  const names = [name];
  for (const { name, series = '' } of bindings) {
    if (names.some((used) => new RegExp(String.raw`\$\{?${used}\b`).test(series))) names.push(name);
  }
  return names.filter((other) => other !== name);
}
