<!-- The frame of a panel: its title, state and buttons around its latest result. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import type { Resource } from '$lib/api/resource.svelte';
  import { Card, ErrorMessage, Icon, Status, type IconName } from '$lib/ui';

  interface Props {
    title: string;
    result: Resource<T>;
    isComplete: (data: T) => boolean;
    /** A chart can also be shown as a table. */
    isChart: boolean;
    /** The page on which the query can be explored. */
    link: { label: string; icon: IconName; href: string };
    /** Replaces the link while the dashboard is being edited. */
    controls?: Snippet;
    children: Snippet<[data: T, asTable: boolean]>;
  }
  let { title, result, isComplete, isChart, link, controls, children }: Props = $props();

  let asTable = $state(false);
  const current = $derived(result.error ? undefined : result.data);
</script>

<Card {title} flush>
  {#snippet actions()}
    {#if result.loading && current}<span class="note state">Updating…</span>
    {:else if current && !isComplete(current)}
      <span class="mark" title="Incomplete"><Status tone="warn"><span class="state">Incomplete</span></Status></span>
    {/if}
    <div class="panel-buttons">
      {#if isChart}
        <button
          class="button ghost"
          type="button"
          title="Show as table"
          aria-label="Show as table: {title}"
          aria-pressed={asTable}
          onclick={() => (asTable = !asTable)}
        >
          <Icon name="table" />
        </button>
      {/if}
      {#if !controls}
        <a class="button ghost" title={link.label} aria-label="{link.label}: {title}" href={link.href}>
          <Icon name={link.icon} />
        </a>
      {/if}
    </div>
  {/snippet}
  {@render controls?.()}
  <ErrorMessage error={result.error} retry={result.reload} />
  {#if current}
    {@render children(current, asTable && isChart)}
  {:else if !result.error}
    <p class="loading muted" aria-busy="true">Loading…</p>
  {/if}
</Card>

<style>
  .panel-buttons {
    display: flex;
    margin-inline-end: calc(-1 * var(--s3));
  }
  [aria-pressed='true'] {
    background-color: var(--selected);
    color: var(--accent);
  }
  .mark {
    display: flex;
  }
  /* In a narrow panel, the words would need a line of their own, and every refresh would move the page. */
  @container panel (max-width: 400px) {
    .state {
      position: absolute;
      width: 1px;
      overflow: hidden;
      clip-path: inset(50%);
      white-space: nowrap;
    }
    .mark {
      margin-inline: calc(-1 * var(--s2)) calc(-1 * var(--s4));
    }
  }
  /* A long title wraps, instead of pushing the buttons to a line of their own. */
  :global(header:has(> * > .panel-buttons) > h2) {
    flex: 1 1 8ch;
  }
</style>
