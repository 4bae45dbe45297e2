<!-- A text field with suggestions, which also accepts other values. -->
<script lang="ts">
  import type { ComponentProps } from 'svelte';
  import { Field } from '#lib/ui/index.ts';

  let {
    value = $bindable(),
    suggestions,
    ...rest
  }: ComponentProps<typeof Field> & { suggestions: string[] } = $props();

  const list = $props.id();
</script>

<Field {...rest} {list} autocomplete="off" bind:value />
<datalist id={list}>
  {#each suggestions as suggestion (suggestion)}<option value={suggestion}></option>{/each}
</datalist>
