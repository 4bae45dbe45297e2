<!-- The control of one variable: a list of a field's or label's values in the time range, or a text box. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { fetchValues } from '#lib/search/query.ts';
  import { truncate } from '#lib/search/row.ts';
  import { valuesOfLabel } from './label-values';
  import ValuePicker from './ValuePicker.svelte';
  import { scopeOf, type Binding, type Context } from './variables';

  interface Props {
    binding: Binding;
    context: Context;
    /** The event classes of the panels that use it. */
    classes: string[];
    onchange: (values: string[]) => void;
  }
  let { binding, context, classes, onchange }: Props = $props();

  const VALUES_MAX = 500;
  const id = $props.id();

  const found = resource(async (signal) => {
    if (binding.label) return valuesOfLabel(binding, context, signal);
    if (binding.options) return { values: binding.options, more: false };
    const scopes = classes.map((name) => scopeOf({ query: '*', class: name }, context));
    const answers = await Promise.all(
      scopes.flatMap((scope) => binding.fields.map((field) => fetchValues(scope, field, VALUES_MAX, signal))),
    );
    return {
      values: answers.flatMap(({ values }) => values.map(({ value }) => value)).sort(),
      more: answers.some(({ more }) => more),
    };
  });
  // The current value stays selectable when the time range has no event with it.
  const options = $derived([...new Set([...(found.data?.values ?? []), ...binding.values])].filter(Boolean));
  const title = $derived(binding.title ?? binding.name);
  const value = $derived(binding.values[0] ?? '');
  const isFreeText = $derived(binding.fields.length === 0 && !binding.label && !binding.options);
  // Values beyond such a list can be typed.
  const isIncomplete = $derived(Boolean(found.data?.more || found.error));
  const choose = ({ currentTarget }: { currentTarget: { value: string } }) =>
    onchange([currentTarget.value].filter(Boolean));
  // Such as `vigil_node` for a host whose series do not have that label.
  const isUnused = $derived(binding.required && options.length === 0);
</script>

<div hidden={isUnused}>
  {#if !isFreeText && (binding.multiple ?? !binding.required)}
    <span class="muted" aria-hidden="true">{title}</span>
    <ValuePicker {title} {options} values={binding.values} required={binding.required} {isIncomplete} {onchange} />
  {:else if isFreeText || isIncomplete}
    <label for={id}>{title}</label>
    <input
      {id}
      class="input"
      {value}
      placeholder={binding.required ? undefined : 'All'}
      list="{id}-values"
      onchange={choose}
    />
    <datalist id="{id}-values">
      {#each options as value (value)}<option {value}></option>{/each}
    </datalist>
  {:else}
    <label for={id}>{title}</label>
    <select {id} class="input" {value} onchange={choose}>
      {#if !binding.required}<option value="">All</option>{/if}
      {#each options as value (value)}<option {value}>{truncate(value, 80)}</option>{/each}
    </select>
  {/if}
</div>

<style>
  div {
    display: flex;
    align-items: center;
    gap: var(--s2);
    max-width: 100%;
    margin-inline-end: var(--s2);
  }
  label {
    color: var(--text-2);
    overflow-wrap: anywhere;
  }
  .input {
    width: 160px;
  }
  select.input {
    width: auto;
    min-width: 160px;
    max-width: min(100%, 320px);
  }
  @media (max-width: 479px) {
    div {
      display: grid;
      flex: 1 0 100%;
      grid-template-columns: 11ch minmax(0, 1fr);
      margin: 0;
    }
    .input,
    select.input {
      width: 100%;
    }
  }
</style>
