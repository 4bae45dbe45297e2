<!-- Exemplars as links on top of a chart. The keyboard and screen readers use the table below the chart instead. -->
<script lang="ts">
  import { formatValue, type Unit } from '#lib/dashboards/units.ts';
  import { formatZoned } from '#lib/format.ts';
  import { preferences } from '#lib/preferences.svelte.ts';
  import { shortId, traceHref } from '#lib/traces/id.ts';
  import { thinOut, type Exemplar } from './exemplars';

  interface Props {
    exemplars: Exemplar[];
    unit: Unit;
    x: (time: number) => number;
    y: (value: number) => number;
    /** The edges of the plot, in pixels. */
    top: number;
    bottom: number;
  }
  let { exemplars, unit, x, y, top, bottom }: Props = $props();

  const targetSize = $derived(preferences.density === 'compact' ? 24 : 44);
</script>

<div aria-hidden="true" data-dense>
  {#each thinOut(exemplars, x, targetSize) as exemplar (exemplar)}
    {const { time, value, traceId, isOnAxis } = $derived(exemplar)}
    {const level = $derived(isOnAxis && Number.isFinite(value) ? y(value) : bottom)}
    <a
      href={traceHref(exemplar)}
      tabindex="-1"
      title="{formatValue(value, isOnAxis ? unit : 'none')} at {formatZoned(time)}. Open trace {shortId(traceId)}"
      data-testid="exemplar"
      style:left="{x(time)}px"
      style:top="{Math.max(top, Math.min(bottom, level))}px"
    >
      <!-- An arrowhead stands for a value above the axis. -->
      <svg width="14" height="14"><path d={level < top ? 'M7 1l6 11H1z' : 'M7 1l6 6-6 6-6-6z'} /></svg>
    </a>
  {/each}
</div>

<style>
  div {
    position: absolute;
    inset: 0 -8px auto 0;
    overflow-x: clip;
  }
  a {
    position: absolute;
    display: grid;
    place-items: center;
    width: var(--row);
    height: var(--row);
    translate: -50% -50%;
  }
  a:hover svg {
    scale: 1.4;
  }
  path {
    fill: var(--accent);
    stroke: var(--surface);
    stroke-width: 1.5;
  }
</style>
