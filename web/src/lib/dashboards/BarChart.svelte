<!-- Horizontal bars, one for each row. Labels and values are text, so the chart needs no cursor. -->
<script lang="ts">
  import { formatNumber } from '$lib/format';
  import { truncate } from '$lib/search/row';

  interface Props {
    bars: { label: string; value: number }[];
    format?: (value: number) => string;
  }
  let { bars, format = formatNumber }: Props = $props();

  const lengthOf = (value: number) => (Number.isFinite(value) ? Math.abs(value) : 0);
  const largest = $derived(Math.max(0, ...bars.map(({ value }) => lengthOf(value))) || 1);
</script>

<ol>
  {#each bars as { label, value }, index (index)}
    <li>
      <span>{truncate(label, 120) || '(none)'}</span>
      <svg height="12" aria-hidden="true">
        <rect class:negative={value < 0} width="{(100 * lengthOf(value)) / largest}%" height="12" rx="2" />
      </svg>
      <strong class="num">{format(value)}</strong>
    </li>
  {/each}
</ol>

<style>
  ol {
    display: grid;
    grid-template-columns: fit-content(50%) minmax(0, 1fr) auto;
    gap: 6px var(--s3);
  }
  li {
    display: grid;
    grid-column: 1 / -1;
    grid-template-columns: subgrid;
    align-items: center;
  }
  span {
    overflow-wrap: anywhere;
  }
  svg {
    width: 100%;
    fill: var(--series-1);
    stroke: none;
  }
  .negative {
    fill: none;
    stroke: var(--series-1);
  }
</style>
