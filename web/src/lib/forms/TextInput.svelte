<!-- A text field that shows what is typed while it has the focus, whatever the document makes of it. -->
<script lang="ts">
  import { Field } from '#lib/ui/index.ts';
  import type { ComponentProps } from 'svelte';

  let { value, write, ...rest }: ComponentProps<typeof Field> & { write: (text: string) => void } = $props();

  let typed = $state<string>();

  // An empty text is written only when the user is done, so that retyping a value keeps its place and its comment.
  function type(text = '') {
    typed = text;
    if (text.trim()) write(text);
  }

  function finish() {
    if (typed?.trim() === '') write('');
    typed = undefined;
  }
</script>

<Field autocomplete="off" {...rest} bind:value={() => typed ?? value ?? '', type} onchange={finish} onblur={finish} />
