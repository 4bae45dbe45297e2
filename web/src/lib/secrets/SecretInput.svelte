<!-- Takes the value of a receiver's secret. It is stored when the receiver is saved, and never read back. -->
<script lang="ts">
  import { Field, Notice } from '#lib/ui/index.ts';
  import { watchSecrets } from './api';
  import Delegation from './Delegation.svelte';
  import { newName } from './names';
  import { typedSecrets } from './typed';

  interface Props {
    label: string;
    /** Empty if the document names no secret here. */
    name: string;
    suggestedName: string;
    isUrl: boolean;
    /** The names in this node's file. */
    declared: string[];
    hint?: string;
    error?: string;
    required?: boolean;
  }
  let { label, name = $bindable(), suggestedName, isUrl, declared, hint = '', error, required }: Props = $props();

  const list = watchSecrets();
  const stored = $derived(list.data?.secrets.find((secret) => secret.name === name));
  const isDeclared = $derived(declared.includes(name));
  const isTyped = $derived(typedSecrets.has(name));
  /** The name that typing has made up, and the one that returns if the input is emptied. */
  let renamed: { from: string; to: string } | undefined;

  const note = $derived.by(() => {
    if (isDeclared) return `This node's file holds it as ${name}.`;
    if (stored && isTyped) return 'Saving replaces the stored value on all nodes.';
    if (stored) return `It goes only to ${stored.destinations.join(', ')}.`;
    return 'It is stored encrypted, and never shown again.';
  });

  function enter(value = '') {
    if (!value) {
      typedSecrets.delete(name);
      if (renamed?.to === name) name = renamed.from;
    } else if (name && !isDeclared) {
      typedSecrets.set(name, { value, isUrl });
    } else {
      renamed = { from: name, to: newName(suggestedName) };
      typedSecrets.set(renamed.to, { value, isUrl });
      name = renamed.to;
    }
  }
</script>

<Field
  {label}
  type="password"
  autocomplete="new-password"
  placeholder={stored || isDeclared ? 'Already set. Type to replace it.' : undefined}
  hint="{hint} {note}"
  {error}
  required={required && !name}
  bind:value={() => typedSecrets.get(name)?.value ?? '', enter}
/>
{#if stored?.exposed_to.length && !isTyped}
  <Notice tone="warn">A node that was removed or restricted could read this secret. Enter a new one.</Notice>
{/if}
<!-- Once it is stored, the node's own warning about the receiver says this. -->
{#if list.data?.delegated === false && isTyped && !stored}<Delegation />{/if}
