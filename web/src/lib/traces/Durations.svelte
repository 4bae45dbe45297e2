<!-- How long all matching traces of the time range took: percentiles, and a heat map in which to select a region. -->
<script lang="ts">
  import { plural } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import CreateAlert from '#lib/rules/CreateAlert.svelte';
  import HeatMap, { type Region } from '#lib/ui/HeatMap.svelte';
  import type { TraceDurations } from './api';
  import { formatNanos } from './format';
  import { writeRegion } from './region';

  let { durations, query, region }: { durations: TraceDurations; query: string; region?: Region } = $props();

  const figures = $derived({
    p50: durations.p50_ns,
    p95: durations.p95_ns,
    p99: durations.p99_ns,
    slowest: durations.max_ns,
  });
</script>

<section aria-label="Durations">
  <div class="row">
    <p class="row">
      <span>{plural(durations.traces, 'trace')} in the whole time range</span>
      {#each Object.entries(figures) as [name, nanos] (name)}
        <span><span class="muted">{name}</span> <strong>{formatNanos(nanos)}</strong></span>
      {/each}
    </p>
    <CreateAlert language="traceql" {query} title="Latency (p95)" unit="seconds" />
  </div>
  {#if durations.heat_map}
    {const { start_ms, step_ms, min_ns, traces, errors } = $derived(durations.heat_map)}
    <HeatMap
      label="Traces by start and duration"
      times={Array.from({ length: traces.length + 1 }, (_, column) => start_ms + column * step_ms)}
      bounds={[min_ns, ...durations.buckets.map(({ max_ns }) => max_ns)]}
      counts={traces}
      {errors}
      formatBound={formatNanos}
      formatCount={(count) => plural(count, 'trace')}
      selection={region}
      onselect={(selected) => setParams({ region: selected && writeRegion(selected) })}
    />
  {/if}
</section>

<style>
  section {
    margin: var(--s1) var(--s4) var(--s3);
  }
  p {
    column-gap: var(--s4);
    margin-inline-end: auto;
    padding-block: var(--s2);
  }
</style>
