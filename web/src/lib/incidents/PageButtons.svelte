<!-- The previous and next buttons of a long list. The page number is in the URL. -->
<script lang="ts" module>
  export const PAGE_SIZE = 50;

  /** The position of the first item on the page that `params` name, in a list of `count` items. */
  export function pageStart(params: ReadonlyURLSearchParams, count = Infinity): number {
    const wanted = Math.min(parseInt(params.get('page') ?? '') || 1, Math.ceil(count / PAGE_SIZE));
    return Math.max(0, wanted - 1) * PAGE_SIZE;
  }
</script>

<script lang="ts">
  import type { ReadonlyURLSearchParams } from '$app/state';
  import { formatNumber } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';

  let { start, count }: { start: number; count: number } = $props();

  const last = $derived(Math.ceil(count / PAGE_SIZE));
  const current = $derived(start / PAGE_SIZE + 1);
</script>

{#snippet turn(label: string, to: number)}
  {const off = $derived(to < 1 || to > last)}
  <button type="button" class="button" aria-disabled={off} onclick={() => off || setParams({ page: to })}>
    {label}
  </button>
{/snippet}

{#if last > 1}
  <nav class="row" aria-label="Pagination">
    <span role="status">
      {formatNumber(start + 1)}–{formatNumber(Math.min(start + PAGE_SIZE, count))} of {formatNumber(count)}
    </span>
    {@render turn('Previous', current - 1)}
    {@render turn('Next', current + 1)}
  </nav>
{/if}

<style>
  nav {
    padding: var(--s1) var(--s4);
    border-top: 1px solid var(--line);
  }
  span {
    margin-inline-end: auto;
    color: var(--text-2);
  }
</style>
