<!-- What sets the traces of the selected region apart from the other matches. Each value narrows the search. -->
<script lang="ts">
  import type { ComparedTraces, TraceSearchResponse } from '#lib/api/types.ts';
  import { formatNumber, plural } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { truncate } from '#lib/search/row.ts';
  import { absoluteRange } from '#lib/search/url.ts';
  import { describeRange } from '#lib/time-range.ts';
  import { Card, Icon, Status, Text } from '#lib/ui/index.ts';
  import type { Region } from '#lib/ui/HeatMap.svelte';
  import { narrowed, SERVICE } from './filter';
  import { formatNanos, formatShare } from './format';

  interface Props {
    region: Region;
    query: string;
    /** The search for this region, once it has been answered. */
    answer?: TraceSearchResponse;
    loading: boolean;
  }
  let { region, query, answer, loading }: Props = $props();

  const SIDES = ['selected', 'others'] as const;
  const TITLES = new Map([
    ['name', 'Operation'],
    ['status', 'Status'],
    ['statusMessage', 'Status message'],
    ['event:name', 'Event'],
    [SERVICE, 'Service'],
  ]);

  const range = $derived(absoluteRange(region.from, region.to));
  const comparison = $derived(answer?.comparison);

  function sizeOf({ traces, examined }: ComparedTraces): string {
    const sample = examined < traces ? `a sample of ${formatNumber(examined)} of ` : '';
    return sample + plural(traces, 'trace');
  }
</script>

<Card title="What sets the selection apart">
  {#snippet actions()}
    <button class="button ghost" type="button" onclick={() => setParams({ ...range })}>
      <Icon name="zoom-in" />Zoom to this time
    </button>
    <button class="button ghost" type="button" onclick={() => setParams({ region: null })}>
      <Icon name="close" />Clear selection
    </button>
  {/snippet}
  <p class="row facts">
    <span><strong>{formatNanos(region.min)} to {formatNanos(region.max)}</strong>, {describeRange(range)}</span>
    {#if comparison?.selected.examined}
      <span><span class="swatch selected"></span>Selected: {sizeOf(comparison.selected)}</span>
      <span><span class="swatch others"></span>Others: {sizeOf(comparison.others)}</span>
    {/if}
  </p>
  {#if answer && !answer.complete}
    <Status tone="warn">Some spans may be missing, so this comparison may be incomplete.</Status>
  {/if}
  {#if !answer}
    <p class="muted" aria-busy={loading}>{loading ? 'Comparing…' : 'The traces could not be compared.'}</p>
  {:else if !comparison?.selected.traces}
    <p>No trace lies in the selected region. Select shaded cells, or clear the selection.</p>
  {:else if comparison.others.traces === 0}
    <p>All matching traces are selected, so there are none to compare them with. Select a smaller region.</p>
  {:else if comparison.differences.length === 0}
    <p>No attribute differs clearly. A small selection may hide a difference, so try a larger region.</p>
  {:else}
    <ol aria-label="Differences" data-dense>
      {#each Map.groupBy(comparison.differences, ({ attribute }) => attribute) as [attribute, differences] (attribute)}
        <li>
          <h3><Text text={TITLES.get(attribute) ?? truncate(attribute, 100)} /></h3>
          {#each differences as difference (difference.condition)}
            <button
              class="difference"
              type="button"
              title="Show only traces with this value"
              onclick={() => setParams({ q: narrowed(query, difference.condition), region: null })}
            >
              <span class="value"><Text text={truncate(difference.value, 160)} /></span>
              {#each SIDES as side (side)}
                {const { examined } = $derived(comparison[side])}
                <span class="track">
                  <span class={side} style:width="{(100 * difference[side]) / examined}%"></span>
                </span>
                <span class="note num">
                  {formatShare(difference[side], examined)}<span class="sr-only">&nbsp;of the {side}</span>
                </span>
              {/each}
            </button>
          {/each}
        </li>
      {/each}
    </ol>
    <p class="note">
      A bar is the share of traces that have the value in some span. The clearest difference comes first. Choose a value
      to see only its traces.
    </p>
  {/if}
</Card>

<style>
  .facts {
    max-width: none;
    column-gap: var(--s6);
  }
  .selected {
    background: var(--series-2);
  }
  .others {
    background: var(--neutral-mark);
  }
  .swatch {
    display: inline-block;
    width: 10px;
    height: 10px;
    margin-inline-end: 6px;
    border-radius: 2px;
    forced-color-adjust: none;
  }
  ol {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 340px), 1fr));
    gap: var(--s3) var(--s8);
    overflow-wrap: anywhere;
  }
  h3 {
    border-bottom: 1px solid var(--line);
  }
  .difference {
    display: grid;
    grid-template-columns: minmax(0, 3fr) minmax(0, 2fr) 2.5rem;
    align-items: center;
    gap: 0 var(--s2);
    width: 100%;
    min-height: var(--row);
    padding: var(--s1) 0;
    border: 0;
    background: none;
    line-height: 1.2;
    text-align: start;
  }
  .difference:hover {
    background: var(--selected);
  }
  .value {
    grid-row: span 2;
    color: var(--accent);
  }
  .track {
    display: flex;
    height: 8px;
    overflow: hidden;
    border-radius: 2px;
    background: var(--inset);
    forced-color-adjust: none;
  }
</style>
