<!-- Edits a list of texts: picked from a list, ticked, or typed one on each line. -->
<script lang="ts">
  import { capitalize } from '#lib/format.ts';
  import { Checkbox } from '#lib/ui/index.ts';
  import { useForm, type ControlProps } from './context';
  import Group from './Group.svelte';
  import Picker from './Picker.svelte';
  import { placeholderOf, resolve } from './schema';
  import TextInput from './TextInput.svelte';

  let { schema, path, label, required, error, clear }: ControlProps = $props();

  const form = useForm();
  const item = $derived(resolve(form.root, schema.items));
  const values = $derived(form.draft.items(path).map(String));
  const hint = $derived(schema.description);

  function write(texts: string[]) {
    if (!texts.length) clear();
    else if (texts.length === 1 && schema['x-single']) form.edit((draft) => draft.set(path, texts[0]));
    else form.edit((draft) => draft.setTexts(path, texts));
  }

  /** The spaces around a value that was already there may be meant. */
  function writeLines(text: string) {
    const lines = text.split('\n').map((line) => (values.includes(line) ? line : line.trim()));
    write(lines.filter(Boolean));
  }

  const toggle = (value: string, isOn?: boolean) =>
    write(isOn ? [...values, value] : values.filter((it) => it !== value));
</script>

{#if schema['x-pick']}
  <Picker
    list={schema['x-pick']}
    {label}
    {hint}
    {error}
    {required}
    unset={schema['x-unset']}
    chosen={values}
    multiple
    onchange={write}
  />
{:else if item.enum}
  <Group {label} {hint} {error}>
    <div class="row">
      {#each new Set([...item.enum, ...values]) as value (value)}
        <Checkbox
          label={capitalize(value)}
          bind:checked={() => values.includes(value), (isOn) => toggle(value, isOn)}
        />
      {/each}
    </div>
  </Group>
{:else}
  <TextInput
    {label}
    hint="One on each line. {hint ?? ''}"
    {error}
    {required}
    value={values.join('\n')}
    write={writeLines}
    placeholder={schema['x-unset'] ?? placeholderOf(item)}
    multiline
    rows={Math.min(Math.max(values.length, 2), 8)}
  />
{/if}
