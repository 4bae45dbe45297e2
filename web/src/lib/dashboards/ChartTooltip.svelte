<!-- The values at a chart's cursor, the largest first. Screen readers get them from the chart itself. -->
<script lang="ts">
  import { formatZoned } from '#lib/format.ts';
  import { Text } from '#lib/ui/index.ts';
  import type { StyledSeries } from './plot';
  import Swatch from './Swatch.svelte';

  interface Props {
    time: number;
    entries: (StyledSeries & { value: number; text: string; isNearest: boolean })[];
    /** What a click does. */
    hint?: string;
    /** The position of the cursor and the width of the chart, in pixels. */
    x: number;
    width: number;
  }
  let { time, entries, hint, x, width }: Props = $props();

  const ROWS_MAX = 8;
  const GAP = 12;

  const shown = $derived.by(() => {
    const sorted = entries.toSorted((a, b) => b.value - a.value);
    // The rows around the series under the pointer, so that it is always among them.
    const nearest = sorted.findIndex(({ isNearest }) => isNearest);
    const first = Math.max(0, Math.min(nearest - ROWS_MAX / 2, sorted.length - ROWS_MAX));
    return sorted.slice(first, first + ROWS_MAX);
  });

  // A style attribute would violate the content security policy; the CSSOM does not.
  function place({ style }: HTMLElement) {
    const isLeft = x > width / 2;
    style.left = isLeft ? 'auto' : `${x + GAP}px`;
    style.right = isLeft ? `${width - x + GAP}px` : 'auto';
    style.maxWidth = `${(isLeft ? x : width - x) - GAP}px`;
  }
</script>

<div class="tooltip" data-testid="tooltip" aria-hidden="true" {@attach place}>
  <div class="muted">{formatZoned(time)}</div>
  {#each shown as { name, stroke, shape, text, isNearest }, index (index)}
    <div class={['entry', { nearest: isNearest && entries.length > 1 }]}>
      <Swatch {stroke} filled={shape === 'stack'} /><span><Text text={name} /></span><strong>{text}</strong>
    </div>
  {:else}
    <div>No values</div>
  {/each}
  {#if entries.length > shown.length}<div class="muted">and {entries.length - shown.length} more</div>{/if}
  {#if hint}<div class="muted">{hint}</div>{/if}
</div>

<style>
  .tooltip {
    position: absolute;
    z-index: 4;
    top: 0;
    padding: var(--s1) var(--s2);
    border-radius: var(--round);
    background: var(--float);
    box-shadow:
      0 0 0 1px var(--line),
      var(--shadow);
    font-size: var(--size-note);
    pointer-events: none;
  }
  .entry {
    display: flex;
    align-items: center;
    gap: 6px;
    white-space: nowrap;
  }
  span {
    flex: 1;
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .nearest {
    background: var(--selected);
  }
</style>
