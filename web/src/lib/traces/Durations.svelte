<!-- How long all matching traces of the time range took: percentiles, and a histogram. -->
<script lang="ts">
  import { plural } from '$lib/format';
  import type { TraceDurations } from './api';
  import { formatNanos } from './format';

  let { durations }: { durations: TraceDurations } = $props();

  const BARS_HEIGHT = 56;
  /** Keeps one slow trace among millions visible. */
  const BAR_HEIGHT_MIN = 2;
  const LABEL_WIDTH = 72;

  let width = $state(0);

  const figures = $derived({
    p50: durations.p50_ns,
    p95: durations.p95_ns,
    p99: durations.p99_ns,
    slowest: durations.max_ns,
  });
  const fullest = $derived(Math.max(...durations.buckets.map(({ traces }) => traces)));
  const barWidth = $derived(Math.max(2, Math.min(LABEL_WIDTH, width / durations.buckets.length)));
  const barsPerLabel = $derived(Math.ceil(LABEL_WIDTH / barWidth));
</script>

<section aria-label="Durations" bind:clientWidth={width}>
  <p class="row">
    <span>{plural(durations.traces, 'trace')} in the whole time range</span>
    {#each Object.entries(figures) as [name, nanos] (name)}
      <span><span class="muted">{name}</span> <strong>{formatNanos(nanos)}</strong></span>
    {/each}
  </p>
  <svg width="100%" height={BARS_HEIGHT + 18} role="img" aria-label="Number of traces by duration">
    {#each durations.buckets as { max_ns, traces }, index (max_ns)}
      {@const height = Math.max(BAR_HEIGHT_MIN, (BARS_HEIGHT * traces) / fullest)}
      {#if traces > 0}
        <rect x={index * barWidth} y={BARS_HEIGHT - height} width={barWidth - 1} {height}>
          <title>{plural(traces, 'trace')} of up to {formatNanos(max_ns)}</title>
        </rect>
      {/if}
      {#if (index + 1) % barsPerLabel === 0}
        <text x={(index + 1) * barWidth} y={BARS_HEIGHT + 14} text-anchor="end">{formatNanos(max_ns)}</text>
      {/if}
    {/each}
  </svg>
</section>

<style>
  section {
    margin: var(--s3) var(--s4);
  }
  p {
    column-gap: var(--s4);
    margin-block-end: var(--s2);
  }
  svg {
    display: block;
    fill: var(--series-1);
  }
  text {
    fill: var(--text-2);
    font-size: var(--size-note);
  }
</style>
