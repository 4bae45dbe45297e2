<!-- Horizontal bars, one for each row. Labels and values are text, so the chart needs no cursor. -->
<script lang="ts">
  import { formatNumber } from '#lib/format.ts';
  import { truncate } from '#lib/search/row.ts';
  import { reveal, Text } from '#lib/ui/index.ts';
  import type { Display } from './schema';
  import { cssColor } from './strokes';
  import ThresholdMark from './ThresholdMark.svelte';
  import { levelOf } from './thresholds';
  import type { Unit } from './units';

  interface Bar {
    label: string;
    value: number;
    unit?: Unit;
    color?: string;
    isAnomaly?: boolean;
    /** The page with the events that it stands for. */
    href?: string;
    onclick?: () => void;
  }

  interface Props {
    bars: Bar[];
    format?: (value: number, unit?: Unit) => string;
    display?: Display;
  }
  let { bars, format = formatNumber, display = {} }: Props = $props();

  const lengthOf = (value: number) => (Number.isFinite(value) ? Math.abs(value) : 0);
  const largest = $derived(Math.max(display.max ?? 0, ...bars.map(({ value }) => lengthOf(value))) || 1);
</script>

<ol data-dense>
  {#each bars as { label, value, unit, color, isAnomaly, href, onclick }, index (index)}
    {const name = $derived(truncate(label, 120) || '(none)')}
    {const level = $derived(levelOf(value, display.thresholds))}
    <li>
      {#if onclick}<button type="button" title="Filter by this value" {onclick}>
          <Text text={name} />
        </button>{:else}<span><Text text={name} /></span>{/if}
      <a {href} title={href && 'Show these events'} aria-label={href && `Show the events of ${reveal(name)}`}>
        <svg style:fill={color && cssColor(color)} class={level} height="12" aria-hidden="true">
          <rect class={{ negative: value < 0 }} width="{(100 * lengthOf(value)) / largest}%" height="12" rx="2" />
        </svg>
      </a>
      <strong class="num">
        {#if isAnomaly}<span class="badge">Anomaly</span>{/if}
        <ThresholdMark {level} />
        {format(value, unit)}
      </strong>
    </li>
  {/each}
</ol>

<style>
  ol {
    display: grid;
    grid-template-columns: fit-content(50%) minmax(0, 1fr) auto;
    gap: 2px var(--s3);
  }
  li {
    display: grid;
    grid-column: 1 / -1;
    grid-template-columns: subgrid;
    align-items: center;
    min-height: 24px;
  }
  span {
    overflow-wrap: anywhere;
  }
  a {
    display: flex;
    align-items: center;
    align-self: stretch;
  }
  a[href]:hover {
    background: var(--inset);
  }
  svg {
    width: 100%;
    fill: var(--series-1);
    stroke: none;
  }
  button {
    min-width: var(--row);
    min-height: var(--row);
    padding: 0;
    border: 0;
    background: none;
    text-align: start;
    overflow-wrap: anywhere;
    cursor: pointer;
  }
  button:hover {
    text-decoration: underline;
  }
  .warning {
    fill: var(--warn-mark);
  }
  .critical {
    fill: var(--bad-mark);
  }
  .negative {
    fill: none;
    stroke: var(--series-1);
  }
</style>
