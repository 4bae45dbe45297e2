<!-- Edits values under names that the user chooses, such as labels or sources. -->
<script lang="ts">
  import { Field, Icon } from '#lib/ui/index.ts';
  import { useForm, type ControlProps } from './context';
  import Group from './Group.svelte';
  import { blank, placeholderOf, resolve } from './schema';
  import SchemaField from './SchemaField.svelte';

  let { schema, path, label, error, clear }: ControlProps = $props();

  const form = useForm();
  const entry = $derived(resolve(form.root, schema.additionalProperties));
  const noun = $derived(schema.propertyNames?.title ?? 'Entry');
  const keys = $derived(form.draft.keys(path));
  /** A typed name that another entry has. It is not written, and keeps the form from being saved. */
  let duplicate = $state<{ index: number; name: string }>();
  let removals = $state(0);

  function rename(index: number, name = '') {
    const isTaken = keys.some((key, other) => other !== index && key === name.trim());
    duplicate = isTaken ? { index, name } : undefined;
    if (!isTaken) form.edit((draft) => draft.rename(path, keys[index], name.trim()));
  }

  function remove(key: string) {
    duplicate = undefined;
    removals += 1;
    if (keys.length === 1) clear();
    else form.edit((draft) => draft.remove([...path, { key }]));
  }

  const add = () => form.edit((draft) => draft.set([...path, { key: '' }], blank(form.root, entry)));
</script>

<Group {label} hint={schema.description} {error}>
  {#each keys as key, index (`${removals} ${index}`)}
    {const taken = $derived(duplicate?.index === index ? duplicate.name : undefined)}
    {const problem = $derived(taken === undefined ? '' : 'This name is used twice.')}
    <Group label="{noun} {index + 1}" boxed>
      {#snippet actions()}
        <button type="button" class="button ghost" aria-label="Remove {noun} {index + 1}" onclick={() => remove(key)}>
          <Icon name="trash" />
        </button>
      {/snippet}
      <div class="form-grid" {@attach (box) => box.querySelector('input')?.setCustomValidity(problem)}>
        <Field
          label="Name"
          required
          autocomplete="off"
          placeholder={placeholderOf(schema.propertyNames ?? {})}
          error={problem}
          bind:value={() => taken ?? key, (name) => rename(index, name)}
        />
        <SchemaField
          schema={entry}
          path={[...path, { key }]}
          label={entry.title ?? ''}
          clear={() => form.edit((draft) => draft.set([...path, { key }], null))}
        />
      </div>
    </Group>
  {/each}
  {#if !form.readonly}
    <button type="button" class="button" disabled={keys.includes('')} onclick={add}>
      <Icon name="plus" />Add {keys.length ? 'another ' : ''}{noun.toLowerCase()}
    </button>
  {/if}
</Group>
