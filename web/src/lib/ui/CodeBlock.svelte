<!-- Preformatted text with a copy button. It wraps, unless it `scrolls` to keep diagrams and columns intact. -->
<script lang="ts">
  import CopyButton from './CopyButton.svelte';
  import Text from './Text.svelte';

  let { code, label, scrolls = false }: { code: string; label: string; scrolls?: boolean } = $props();
</script>

<div>
  <!-- svelte-ignore a11y_no_noninteractive_tabindex (scrolling by keyboard needs the focus) -->
  <pre class={{ scrolls }} tabindex={scrolls ? 0 : undefined}><code><Text text={code} /></code></pre>
  <CopyButton text={code} label="Copy {label}" iconOnly />
</div>

<style>
  div {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: start;
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--inset);
  }
  pre {
    padding: var(--s3) 0 var(--s3) var(--s3);
    white-space: pre-wrap;
  }
  .scrolls {
    overflow-x: auto;
    white-space: pre;
  }
</style>
