<!-- Draws the answer to PromQL or LogQL queries as a heat map. -->
<script lang="ts">
  import type { MetricAnswer } from '#lib/metrics/load.ts';
  import { truncate } from '#lib/search/row.ts';
  import { reveal } from '#lib/ui/index.ts';
  import HeatMap from '#lib/ui/HeatMap.svelte';
  import { toHeatCells } from './heat-map';
  import type { MetricPanel } from './schema';
  import { formatValue } from './units';

  let { label, panel, answer, room }: { label: string; panel: MetricPanel; answer: MetricAnswer; room?: number } =
    $props();

  const LEGEND_HEIGHT = 26;
  const HEIGHT_MIN = 80;
  const NAME_LENGTH_MAX = 24;

  const cells = $derived(answer.grid && toHeatCells(answer, answer.grid, panel.distribution));
</script>

<div>
  {#if cells && cells.bounds.length > 1}
    <HeatMap
      {label}
      {...cells}
      rowNames={cells.rowNames?.map((name) => reveal(truncate(name, NAME_LENGTH_MAX)))}
      formatBound={(bound) => formatValue(bound, panel.unit)}
      height={room && Math.max(room - LEGEND_HEIGHT, HEIGHT_MIN)}
    />
    {#if cells.counts.flat().some((count) => count < 0)}<p class="note">Negative values are not shaded.</p>{/if}
  {:else}
    <p class="muted">No data in this time range.</p>
  {/if}
</div>

<style>
  div {
    padding: var(--s3) var(--s4);
  }
</style>
