<!-- Edits a single text, number, choice or switch. -->
<script lang="ts">
  import { capitalize } from '#lib/format.ts';
  import { Checkbox, Field } from '#lib/ui/index.ts';
  import { untrack } from 'svelte';
  import { useForm, type ControlProps } from './context';
  import { Literal } from './draft';
  import Picker from './Picker.svelte';
  import { hasType, placeholderOf } from './schema';
  import { suggestValue } from './suggestions';
  import TextInput from './TextInput.svelte';

  let { schema, path, label, required, error, clear }: ControlProps = $props();

  const LITERAL = /^(true|false|-?(0|[1-9]\d*)(\.\d+)?)$/;
  const WHOLE_MINUTE = /^(\d{4,}-\d\d-\d\dT\d\d:\d\d)?$/;

  const form = useForm();
  const value = $derived(form.draft.text(path));
  const effective = $derived(value || String(schema.default ?? ''));
  const hint = $derived(schema.description);

  function write(typed = '') {
    const text = schema.format === 'text' ? typed : typed.trim();
    if (!text) return clear();
    const isLiteral = !hasType(schema, 'string') && LITERAL.test(text);
    form.edit((draft) => draft.set(path, isLiteral ? new Literal(text) : text));
  }

  const options = $derived.by(() => {
    const known = (schema.enum ?? []).map((it, index) => ({
      value: it,
      label: schema['x-labels']?.[index] ?? capitalize(it),
    }));
    if (value && !schema.enum?.includes(value)) known.push({ value, label: value });
    const canBeEmpty = schema.default === undefined && !(required && value);
    return canBeEmpty ? [{ value: '', label: schema['x-unset'] ?? 'Choose…' }, ...known] : known;
  });

  // The value follows the suggestion until the user changes it.
  const suggestion = $derived(form.isNew && schema['x-suggest'] ? suggestValue(schema['x-suggest'], form.id) : '');
  let suggested = '';
  $effect(() => {
    if (!suggestion) return;
    untrack(() => value === suggested && write(suggestion));
    suggested = suggestion;
  });
</script>

{#if schema['x-pick']}
  <Picker
    list={schema['x-pick']}
    {label}
    {hint}
    {error}
    {required}
    unset={schema['x-unset'] ?? schema.default?.toString()}
    chosen={value ? [value] : []}
    onchange={([name]) => write(name)}
  />
{:else if schema.enum}
  <Field {label} {hint} {error} {required} {options} bind:value={() => effective, write} />
{:else if schema.type === 'boolean' && ['true', 'false'].includes(effective)}
  <Checkbox {label} hint={error ?? hint} bind:checked={() => effective === 'true', (isOn) => write(String(isOn))} />
{:else}
  <TextInput
    {label}
    {hint}
    {error}
    {required}
    {value}
    {write}
    type={schema.format === 'local-date-time' && WHOLE_MINUTE.test(value) ? 'datetime-local' : 'text'}
    placeholder={placeholderOf(schema)}
    multiline={schema.format === 'text'}
    rows={2}
  />
{/if}
