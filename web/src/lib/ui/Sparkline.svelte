<!-- A few values as small bars, oldest first. -->
<script lang="ts">
  import { formatNumber } from '#lib/format.ts';

  let { values, format = formatNumber }: { values: number[]; format?: (value: number) => string } = $props();

  const HEIGHT = 24;
  const peak = $derived(Math.max(1, ...values));
</script>

<svg viewBox="0 0 {values.length} {HEIGHT}" preserveAspectRatio="none" width="112" height={HEIGHT} role="img">
  <title>Oldest first: {values.map((value) => format(value)).join(', ')}</title>
  {#each values as value, at (at)}
    {const height = $derived(value ? Math.max(2, (HEIGHT * value) / peak) : 1)}
    <rect x={at} y={HEIGHT - height} width="0.8" {height} class={{ empty: !value }} />
  {/each}
</svg>

<style>
  svg {
    max-width: none;
    fill: var(--series-1);
    vertical-align: middle;
  }
  .empty {
    fill: var(--line);
  }
</style>
