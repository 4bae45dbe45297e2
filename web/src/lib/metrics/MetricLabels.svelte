<!-- The labels of one metric with their values. A click on a value filters the query by it. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { SvelteSet } from 'svelte/reactivity';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber } from '#lib/format.ts';
  import { truncate } from '#lib/search/row.ts';
  import { Loaded, Text } from '#lib/ui/index.ts';
  import { fetchLabels, fetchLabelValues, type Period } from './api';
  import { selectorOf } from './promql';

  interface Props {
    metric: string;
    period: Period;
    onfilter: (label: string, value: string) => void;
  }
  let { metric, period, onfilter }: Props = $props();

  const FIRST_VALUES = 6;
  const expanded = new SvelteSet<string>();

  // Each label costs a request, so a refresh of the chart does not repeat them.
  const labels = resource(async (signal) => {
    const selector = selectorOf(metric);
    const asked = untrack(() => period);
    const names = await fetchLabels(selector, asked, signal);
    return Promise.all(
      names.map(async (name) => ({ name, ...(await fetchLabelValues(name, selector, asked, signal)) })),
    );
  });
</script>

<div class="labels">
  <Loaded resource={labels}>
    {#snippet children(all)}
      {#each all as { name, values, more } (name)}
        {const isExpanded = $derived(expanded.has(name))}
        <div role="group" aria-label="Label {name}">
          <code><strong><Text text={name} /></strong></code>
          <span class="note">{formatNumber(values.length)}{more ? '+' : ''}</span>
          <div class="values">
            {#each isExpanded ? values : values.slice(0, FIRST_VALUES) as value (value)}
              <button class="badge" type="button" title="Filter by this value" onclick={() => onfilter(name, value)}>
                <Text text={truncate(value, 80)} />
              </button>
            {/each}
            {#if values.length > FIRST_VALUES}
              <button class="badge more" type="button" onclick={() => expanded.delete(name) || expanded.add(name)}>
                {isExpanded ? 'Show fewer' : 'Show all'}
              </button>
            {/if}
          </div>
        </div>
      {:else}
        <p class="note">This metric has no labels.</p>
      {/each}
    {/snippet}
  </Loaded>
</div>

<style>
  .labels {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s2);
    padding: var(--s2) var(--s4) var(--s3);
  }
  .values {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s1);
  }
  button {
    min-width: var(--row);
    min-height: var(--row);
    border: 0;
    text-align: start;
    cursor: pointer;
  }
  button:hover {
    background: var(--selected);
  }
  .more {
    background: none;
    color: var(--accent);
    text-decoration: underline;
  }
</style>
