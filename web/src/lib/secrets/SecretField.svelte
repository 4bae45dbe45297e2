<!-- The place of a `{secret: NAME}` in a form. It takes the secret itself, or the name of one that exists. -->
<script lang="ts">
  import { watchRouting } from '#lib/paging/api.ts';
  import { Field } from '#lib/ui/index.ts';
  import SecretInput from './SecretInput.svelte';
  import { typedSecrets } from './typed';

  interface Props {
    label: string;
    /** Empty if the document names no secret here. */
    name: string;
    suggestedName: string;
    /** The secret is itself the channel's address. */
    isUrl: boolean;
    hint?: string;
    error?: string;
    required?: boolean;
    /** Checks and workflows can use only the secrets of a node's file. */
    fileOnly: boolean;
    readonly: boolean;
  }
  let { label, name = $bindable(), suggestedName, isUrl, hint, error, required, fileOnly, readonly }: Props = $props();

  const id = $props.id();
  const routing = watchRouting();
  const declared = $derived(Object.keys(routing.data?.secrets ?? {}));
  const place = $derived(fileOnly ? "It is kept in each node's own file." : "It is stored, or in the node's own file.");
  let byName = $state(false);

  function remove() {
    typedSecrets.delete(name);
    name = '';
  }
</script>

<div class="secret">
  {#if byName || fileOnly || readonly}
    <Field
      label="{label}: name of the secret"
      hint="Do not enter the secret itself. {place}"
      {error}
      {required}
      {readonly}
      mono
      list={id}
      bind:value={name}
    />
    <datalist {id}>
      {#each declared as option (option)}<option value={option}></option>{/each}
    </datalist>
  {:else}
    <SecretInput {label} {suggestedName} {isUrl} {declared} {hint} {error} {required} bind:name />
  {/if}
  {#if !fileOnly && !readonly}
    <div class="row">
      <button class="button ghost" type="button" onclick={() => (byName = !byName)}>
        {byName ? 'Enter the secret itself' : 'Use an existing secret'}
      </button>
      {#if name}<button class="button ghost" type="button" onclick={remove}>Remove secret</button>{/if}
    </div>
  {/if}
</div>

<style>
  .secret {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s2);
  }
</style>
