<!-- Picks one name or several from a list. A name that the list lacks can be typed, or created in another tab. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Field, Icon, Text } from '#lib/ui/index.ts';
  import { tick } from 'svelte';
  import { useForm } from './context';
  import { LISTS } from './lists';
  import type { ListName } from './schema';

  interface Props {
    list: ListName;
    label: string;
    hint?: string;
    error?: string;
    required?: boolean;
    /** What it means to pick nothing. */
    unset?: string;
    multiple?: boolean;
    chosen: string[];
    onchange: (chosen: string[]) => void;
  }
  let { list, label, hint, error, required, unset, multiple = false, chosen, onchange }: Props = $props();

  /** No name begins with a space. */
  const ANOTHER = ' another';

  const id = $props.id();
  const form = useForm();
  const listName = $derived(list);
  const choices = resource(async () => (form.readonly ? [] : form.choices(listName)));
  const create = $derived(LISTS[list].create);
  const isEmpty = $derived(choices.data?.length === 0 && !form.readonly);
  const labelOf = (name: string) => choices.data?.find(({ value }) => value === name)?.label ?? name;
  const selected = $derived(multiple ? '' : (chosen.at(0) ?? ''));
  /** Set while the user types a name. */
  let typed = $state<string>();

  const prompt = $derived.by(() => {
    if (chosen.length) return multiple ? 'Add…' : (unset ?? 'None');
    return unset ?? (isEmpty ? 'None to choose from' : 'Choose…');
  });
  const options = $derived.by(() => {
    const offered = (choices.data ?? []).filter(({ value }) => !multiple || !chosen.includes(value));
    if (selected && !offered.some(({ value }) => value === selected))
      offered.push({ value: selected, label: selected });
    return [{ value: '', label: prompt }, ...offered, { value: ANOTHER, label: 'Type a name…' }];
  });

  async function focus() {
    await tick();
    document.getElementById(id)?.focus();
  }

  function pick(name: string) {
    if (!multiple) onchange(name ? [name] : []);
    else if (name && !chosen.includes(name)) onchange([...chosen, name]);
  }

  function select(name = '') {
    if (name === ANOTHER) typed = '';
    else pick(name);
    void focus();
  }

  function finishTyping() {
    const name = typed?.trim();
    if (typed !== undefined) typed = undefined;
    if (name) pick(name);
  }

  function onkeydown(event: KeyboardEvent) {
    if (event.key !== 'Enter') return;
    event.preventDefault();
    finishTyping();
    void focus();
  }

  function remove(index: number) {
    onchange(chosen.toSpliced(index, 1));
    void focus();
  }
</script>

{#if typed === undefined}
  <!-- A select that has lost its selected option would stay blank. -->
  {#key multiple && chosen.length}
    <Field
      {id}
      {label}
      hint={choices.error ? 'The list cannot be loaded. You can still type a name.' : hint}
      {error}
      {options}
      required={required && !chosen.length}
      bind:value={() => selected, select}
    />
  {/key}
{:else}
  <Field {id} {label} {hint} autocomplete="off" bind:value={typed} onblur={finishTyping} {onkeydown} />
{/if}
{#if multiple}
  <div class="row">
    {#each chosen as name, index (index)}
      <button type="button" class="button" aria-label="Remove {labelOf(name)}" onclick={() => remove(index)}>
        <Text text={labelOf(name)} /><Icon name="close" />
      </button>
    {/each}
  </div>
{/if}
{#if isEmpty && create && session.can(create.needs)}
  <a class="link" href={href(create.path)} target="_blank">{create.label} in a new tab</a>
{/if}

<style>
  button {
    max-width: 100%;
    white-space: normal;
    overflow-wrap: anywhere;
  }
</style>
