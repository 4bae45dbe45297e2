<!-- Fields that belong together, with their heading, help and error. -->
<script lang="ts">
  import { Text } from '#lib/ui/index.ts';
  import type { Snippet } from 'svelte';

  interface Props {
    label?: string;
    hint?: string;
    error?: string;
    boxed?: boolean;
    actions?: Snippet;
    children?: Snippet;
  }
  let { label, hint, error, boxed = false, actions, children }: Props = $props();
</script>

<div class={['stack group', { boxed }]} role={label ? 'group' : undefined} aria-label={label || undefined}>
  {#if label || hint || error}
    <div class="head">
      <div class="words">
        {#if label}<strong>{label}</strong>{/if}
        {#if hint}<p class="note">{hint}</p>{/if}
        {#if error}<p class="error" role="alert"><Text text={error} /></p>{/if}
      </div>
      {@render actions?.()}
    </div>
  {/if}
  {@render children?.()}
</div>

<style>
  .group {
    gap: var(--s2);
  }
  .boxed {
    padding: var(--s2) min(var(--s3), 2vw);
    border: 1px solid var(--line);
    border-radius: var(--round);
  }
  .head {
    display: flex;
    align-items: center;
  }
  .words {
    flex: 1;
    min-width: 0;
    overflow-wrap: anywhere;
  }
  strong {
    font-size: 1.1em;
  }
  .error {
    color: var(--bad-text);
  }
</style>
