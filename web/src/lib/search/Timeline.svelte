<!-- The histogram or its table, with the legend and the buttons that move the time range. -->
<script lang="ts">
  import { setParams } from '#lib/nav.ts';
  import { isAllTime, type TimeRange } from '#lib/time-range.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { ErrorMessage, Icon, type IconName } from '#lib/ui/index.ts';
  import { conditionOf, merge, toBuckets, type Bucket, type Part } from './buckets';
  import Histogram from './Histogram.svelte';
  import HistogramTable from './HistogramTable.svelte';
  import { missingSince } from './query';
  import type { Results } from './results.svelte';
  import { absoluteRange, moveRange, type SearchUrl } from './url';
  import { addCondition } from './vql';

  let { results, url, onrange }: { results: Results; url: SearchUrl; onrange: (range: TimeRange) => void } = $props();

  const buckets = $derived(results.hits ? toBuckets(results.hits) : []);
  const awaited = $derived(results.hits?.missing.filter(({ kind }) => kind !== 'lost') ?? []);
  const missing = $derived(awaited.map((site) => Date.parse(missingSince(site) ?? '') || 0));
  const range = $derived(isAllTime(url) && buckets.length ? absoluteRange(buckets[0].from, merge(buckets).to) : url);

  function onzoom({ from, to }: Bucket, part?: Part) {
    const condition = part && results.hits && conditionOf(results.hits, part);
    if (!condition || url.q.endsWith(` ${condition}`) || url.q === condition) return onrange(absoluteRange(from, to));
    void setParams({ ...absoluteRange(from, to), q: addCondition(url.q, condition), live: null });
  }

  const moves: { keys: string; label: string; icon: IconName; run: () => void }[] = [
    { keys: '[', label: 'Earlier time range', icon: 'left', run: () => onrange(moveRange(range, -1, -1)) },
    { keys: '-', label: 'Zoom out', icon: 'zoom-out', run: () => onrange(moveRange(range, -1, 1)) },
    { keys: ']', label: 'Later time range', icon: 'right', run: () => onrange(moveRange(range, 1, 1)) },
  ];
  shortcuts('Time range', moves);
</script>

<section aria-label="Histogram" aria-busy={results.running}>
  {#if results.countError}
    <ErrorMessage error={results.countError} retry={() => results.recount()} />
  {:else if !buckets.length}
    <p class="note">
      {results.running ? 'Counting events…' : results.hits ? 'No events in this time range' : 'No histogram'}
    </p>
  {:else if url.histogramTable}
    <HistogramTable {buckets} {onzoom} />
  {:else}
    <Histogram {buckets} missingFrom={missing.length ? Math.min(...missing) : undefined} {onzoom} />
  {/if}
  <div class="side" data-optional data-dense>
    <div class="buttons">
      {#each moves as { label, icon, run } (label)}
        <button class="icon-button" type="button" title={label} aria-label={label} onclick={run}>
          <Icon name={icon} />
        </button>
      {/each}
      <button
        class="icon-button"
        type="button"
        title="Histogram as table"
        aria-label="Histogram as table"
        aria-pressed={url.histogramTable}
        onclick={() => setParams({ histogram: url.histogramTable ? null : 'table' })}
      >
        <Icon name="table" />
      </button>
    </div>
    {#if buckets.length && !url.histogramTable}
      <ul class="note" aria-label="Legend">
        <li class="other">Other</li>
        <li class="warning">Warnings</li>
        <li class="error">Errors</li>
        {#if missing.length}<li class="missing">Node missing</li>{/if}
      </ul>
    {/if}
  </div>
</section>

<style>
  section {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: 0 var(--s4);
    min-height: 118px;
    padding: 0 var(--gutter) var(--s1);
    border-bottom: 1px solid var(--line);
    background: var(--ground);
  }
  section > p {
    place-self: center;
  }
  .buttons {
    display: flex;
  }
  [aria-pressed='true'] {
    background: var(--selected);
    color: var(--accent);
  }
  li::before {
    content: '';
    display: inline-block;
    width: 8px;
    height: 8px;
    margin-inline: var(--s1) 6px;
  }
  .other::before {
    border-top: 2px solid var(--neutral-mark);
    background: color-mix(in srgb, var(--neutral-mark) 75%, transparent);
  }
  .warning::before {
    background: var(--warn-mark);
  }
  .error::before {
    background: var(--bad-mark);
  }
  .missing::before {
    background: var(--hatch);
    box-shadow: inset 0 0 0 1px var(--warn-mark);
  }
  @media (max-width: 699px) {
    section {
      grid-template-columns: minmax(0, 1fr);
      min-height: 49px;
    }
    .side,
    ul {
      display: flex;
      flex-wrap: wrap;
      align-items: center;
      gap: 0 var(--s2);
    }
    ul {
      flex: 1;
    }
  }
</style>
