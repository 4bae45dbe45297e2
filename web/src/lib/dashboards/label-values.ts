// The values of variables that come from a label of metrics or of log streams.
import { fetchLabels, fetchLabelValues } from '#lib/metrics/api.ts';
import { fetchStreamLabels } from '#lib/metrics/loki.ts';
import { expand } from '#lib/metrics/template.ts';
import { expandText, type Binding, type Context } from './variables';

export const lacksValue = ({ required, values }: Binding) => required === true && values.length === 0;

/** Whether queries must wait for the values of its label. */
export const needsListing = ({ label, required, listed, values }: Binding) =>
  Boolean(label && (required || listed)) && values.length === 0;

async function fetchAll({ label = '', series = '', loki }: Binding, context: Context, signal: AbortSignal) {
  const name = expandText(label, context);
  const selector = expand(series, context).text;
  if (loki) return { values: await fetchStreamLabels(name, selector, context, signal), more: false };
  if (name === '*') return { values: await fetchLabels(selector, context, signal), more: false };
  return fetchLabelValues(name, selector, context, signal);
}

export async function valuesOfLabel(binding: Binding, context: Context, signal: AbortSignal) {
  const { values, more } = await fetchAll(binding, context, signal);
  if (!binding.regex) return { values, more };
  const pattern = new RegExp(binding.regex);
  const kept = values.flatMap((value) => {
    const match = pattern.exec(value);
    return match ? (match.groups?.value ?? match[1] ?? value) : [];
  });
  return { values: [...new Set(kept)], more };
}

/** Gives required variables their first value, and "All" its values. In order, since a selector may use earlier ones. */
export async function withListedValues(context: Context, signal: AbortSignal): Promise<Context> {
  const bindings = [...context.bindings];
  for (const [index, binding] of bindings.entries()) {
    if (!needsListing(binding)) continue;
    const { values, more } = await valuesOfLabel(binding, { ...context, bindings }, signal);
    if (binding.required) bindings[index] = { ...binding, values: values.slice(0, 1) };
    else if (!more) bindings[index] = { ...binding, options: values };
  }
  return { ...context, bindings };
}

/** The names of the variables whose values depend on `name`, also through others. */
export function dependentsOf(name: string, bindings: Binding[]): string[] {
  const names = [name];
  for (const { name, label = '', series = '' } of bindings) {
    if (names.some((used) => new RegExp(String.raw`\$\{?${used}\b`).test(`${label} ${series}`))) names.push(name);
  }
  return names.filter((other) => other !== name);
}
