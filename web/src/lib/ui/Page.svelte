<!-- A page: document title, heading, status, actions and content. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import Text from './Text.svelte';

  interface Props {
    title: string;
    /** Added to the document title where two pages could share one, such as a rule and its incident. */
    kind?: string;
    /** Fills the viewport below the top bar; the heading is for screen readers only. */
    full?: boolean;
    narrow?: boolean;
    status?: Snippet;
    actions?: Snippet;
    children?: Snippet;
  }
  let { title, kind, full = false, narrow = false, status, actions, children }: Props = $props();
</script>

<svelte:head><title>{kind ? `${title} · ${kind}` : title} · Vigil</title></svelte:head>

<div class={[full ? 'full' : 'page', { narrow }]}>
  {#if full}
    <h1 class="sr-only"><Text text={title} /></h1>
  {:else}
    <header>
      <h1><Text text={title} /></h1>
      {@render status?.()}
      {#if actions}<div class="row actions">{@render actions()}</div>{/if}
    </header>
  {/if}
  {@render children?.()}
</div>

<style>
  .page {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s4);
    width: 100%;
    max-width: 1440px;
    margin-inline: auto;
    padding: var(--s3) var(--gutter) var(--s8);
  }
  .narrow {
    max-width: 760px;
  }
  .full {
    display: flex;
    flex: 1;
    flex-direction: column;
    min-height: 0;
  }
  @media (min-width: 900px) and (min-height: 640px) {
    /* The page's own columns scroll, so it must not grow with its content. */
    .full {
      contain: size;
    }
  }
  header {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 var(--s4);
    min-height: var(--touch);
    margin-bottom: calc(-1 * var(--s2));
  }
  .actions {
    margin-inline-start: auto;
  }
</style>
