<!-- Edits a list whose items have fields of their own, such as steps. -->
<script lang="ts">
  import { announce, Icon } from '#lib/ui/index.ts';
  import { useForm, type ControlProps } from './context';
  import Group from './Group.svelte';
  import { blank, resolve } from './schema';
  import SchemaField from './SchemaField.svelte';

  let { schema, path, label, required, error, clear }: ControlProps = $props();

  const form = useForm();
  const item = $derived(resolve(form.root, schema.items));
  const count = $derived(form.draft.items(path).length);
  const noun = $derived(item.title ?? label);
  /** Its parent has the heading and the button that adds an item. */
  const isPart = $derived(schema['x-part']);
  const hasHeading = $derived(!isPart && (!required || schema['x-ordered']));
  /** Items have no identity, so their fields are made anew when they change places. */
  let arrangement = $state(0);
  let addButton = $state<HTMLElement>();

  const add = () => form.edit((draft) => draft.set([...path, count], blank(form.root, item)));

  function rearranged(message: string) {
    arrangement += 1;
    addButton?.focus({ preventScroll: true });
    announce(message);
  }

  function remove(index: number) {
    rearranged('Removed');
    if (count === 1) clear();
    else form.edit((draft) => draft.remove([...path, index]));
  }

  function moveUp(index: number) {
    rearranged('Moved up');
    form.edit((draft) => draft.moveUp(path, index));
  }
</script>

<Group label={hasHeading ? label : ''} hint={schema.description} {error}>
  {#each [...Array(count).keys()] as index (`${arrangement} ${index}`)}
    {const name = $derived(isPart && count === 1 ? noun : `${noun} ${index + 1}`)}
    <SchemaField
      schema={item}
      path={[...path, index]}
      label={name}
      clear={() => form.edit((draft) => draft.set([...path, index], null))}
    >
      {#snippet actions()}
        {#if schema['x-ordered'] && index > 0}
          <button type="button" class="button ghost" aria-label="Move {name} up" onclick={() => moveUp(index)}>
            <Icon name="up" />
          </button>
        {/if}
        {#if count > 1 || !required}
          <button type="button" class="button ghost" aria-label="Remove {name}" onclick={() => remove(index)}>
            <Icon name="trash" />
          </button>
        {/if}
      {/snippet}
    </SchemaField>
  {/each}
  {#if !isPart && !form.readonly}
    <button type="button" class="button" bind:this={addButton} onclick={add}>
      <Icon name="plus" />Add {noun.toLowerCase()}
    </button>
  {/if}
</Group>
