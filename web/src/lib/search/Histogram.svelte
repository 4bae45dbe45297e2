<!-- Events over time as stacked bars. Click, drag, or arrow keys and Enter zoom in. Hatching marks missing nodes. -->
<script lang="ts">
  import { formatCompact, formatDuration } from '#lib/format.ts';
  import { zoneOffset } from '#lib/time-zone.ts';
  import { describeBucket, merge, tickInterval, timeLabels, type Bucket, type Part } from './buckets';

  interface Props {
    buckets: Bucket[];
    /** Since when events of other sites may be missing. */
    missingFrom?: number;
    /** `part` is given after a click on the errors or the warnings of one bar. */
    onzoom: (bucket: Bucket, part?: Part) => void;
  }

  let { buckets, missingFrom, onzoom }: Props = $props();

  const id = $props.id();
  let width = $state(0);
  /** The bucket under the pointer or the keyboard cursor, and the other end of a selection. */
  let cursor = $state<number>();
  let anchor = $state<number>();

  const last = $derived(buckets.length - 1);
  const peak = $derived(Math.max(1, ...buckets.map(({ total }) => total)));
  const label = $derived(timeLabels(buckets));
  const head = $derived(Math.min(cursor ?? last, last));
  const first = $derived(Math.min(head, anchor ?? head));
  const selected = $derived(buckets.slice(first, Math.max(head, anchor ?? head) + 1));
  const description = $derived(describeBucket(merge(selected), label));
  const ticks = $derived.by(() => {
    const labelWidth = label(0).length * 8;
    const barWidth = width / buckets.length;
    const interval = tickInterval(buckets[0].to - buckets[0].from, (labelWidth + 40) / barWidth);
    // Before a change of the clocks, a round local time can lie within a bar.
    const isRound = ({ from, to }: Bucket) => (from + zoneOffset(from)) % interval < to - from;
    const fits = (at: number) => (buckets.length - at) * barWidth > labelWidth;
    return buckets.flatMap((bucket, at) => (isRound(bucket) && fits(at) ? [{ at, text: label(bucket.from) }] : []));
  });
  const missingAt = $derived(
    missingFrom === undefined
      ? Infinity
      : Math.max(0, (missingFrom - buckets[0].from) / (buckets[0].to - buckets[0].from)),
  );

  const x = (at: number) => `${(at / buckets.length) * 100}%`;
  /** A single error among thousands of events must remain visible. */
  const height = (count: number) => (count ? Math.max(2, (count / peak) * 100) : 0);

  function point(event: PointerEvent & { currentTarget: HTMLElement }) {
    const share = (event.clientX - event.currentTarget.getBoundingClientRect().left) / width;
    cursor = Math.max(0, Math.min(last, Math.floor(share * buckets.length)));
    if (event.type !== 'pointerdown' || event.button !== 0) return;
    anchor = cursor;
    event.currentTarget.setPointerCapture(event.pointerId);
  }

  function partAt({ clientY, currentTarget }: PointerEvent & { currentTarget: HTMLElement }): Part | undefined {
    if (selected.length > 1) return undefined;
    const box = currentTarget.getBoundingClientRect();
    const percent = (100 * (box.bottom - clientY)) / box.height;
    const [{ errors, warnings }] = selected;
    if (errors && percent <= height(errors)) return 'bad';
    return warnings && percent <= height(errors + warnings) ? 'warn' : undefined;
  }

  function zoom(part?: Part) {
    onzoom(merge(selected), part);
    anchor = undefined;
  }

  function clear() {
    cursor = anchor = undefined;
  }

  function onkeydown(event: KeyboardEvent) {
    const moves = {
      ArrowLeft: head - 1,
      ArrowDown: head - 1,
      ArrowRight: head + 1,
      ArrowUp: head + 1,
      PageDown: head - 10,
      PageUp: head + 10,
      Home: 0,
      End: last,
    };
    const target = (moves as Record<string, number | undefined>)[event.key];
    if (target !== undefined) {
      anchor = event.shiftKey ? (anchor ?? head) : undefined;
      cursor = Math.max(0, Math.min(last, target));
    } else if (event.key === 'Enter') zoom();
    else if (event.key === 'Escape' && anchor !== undefined) anchor = undefined;
    else return;
    event.preventDefault();
  }
</script>

{#snippet bar(at: number, count: number, kind: string)}
  {#if count}<rect
      class={kind}
      x={x(at + 0.06)}
      width={x(0.88)}
      y="{100 - height(count)}%"
      height="{height(count)}%"
    />{/if}
{/snippet}

<div class="histogram">
  <p class="note readout" data-optional>
    <span class="text">
      {cursor === undefined ? `Events per ${formatDuration(buckets[0].to - buckets[0].from)}` : description}
    </span>
    <span class="keys" id="{id}-keys">Arrow keys move, Shift extends, Enter zooms in</span>
  </p>
  <span class="note peak" data-optional><span class="sr-only">Highest bar:</span> {formatCompact(peak)}</span>
  <div
    class="plot"
    role="slider"
    tabindex="0"
    aria-label="Events over time"
    aria-describedby="{id}-keys"
    aria-valuemin="0"
    aria-valuemax={last}
    aria-valuenow={head}
    aria-valuetext={description}
    bind:clientWidth={width}
    onpointerdown={point}
    onpointermove={point}
    onpointerup={(event) => event.button === 0 && anchor !== undefined && zoom(partAt(event))}
    onpointerleave={clear}
    onpointercancel={clear}
    onfocus={() => (cursor ??= last)}
    onblur={clear}
    {onkeydown}
  >
    <svg aria-hidden="true">
      {#if cursor !== undefined}<rect class="selection" x={x(first)} width={x(selected.length)} height="100%" />{/if}
      {#each buckets as { total, errors, warnings }, at (at)}
        {@render bar(at, total, 'other')}
        {#if total}<rect class="cap" x={x(at + 0.06)} width={x(0.88)} y="{100 - height(total)}%" height="1.5" />{/if}
        {@render bar(at, warnings && errors + warnings, 'warning')}
        {@render bar(at, errors, 'error')}
      {/each}
    </svg>
  </div>
  <div class="axis note" data-optional aria-hidden="true">
    {#if missingAt < buckets.length}<div class="missing" style:left={x(missingAt)}></div>{/if}
    {#each ticks as { at, text } (at)}<span style:left={x(at)}>{text}</span>{/each}
  </div>
</div>

<style>
  .histogram {
    position: relative;
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    align-content: start;
    column-gap: var(--s1);
    min-width: 0;
  }
  .peak {
    min-width: 3ch;
    margin-top: -0.5lh;
    text-align: end;
  }
  .readout,
  .plot,
  .axis {
    grid-column: 2;
  }
  .readout {
    display: flex;
    justify-content: space-between;
    column-gap: var(--s4);
    max-width: none;
    min-height: 1.25rem;
  }
  .keys {
    display: none;
  }
  @media (min-width: 1100px) {
    .histogram:has(:focus-visible) .keys {
      display: inline;
    }
  }
  @media (max-width: 699px) {
    .readout {
      /* A second line grows upwards, so that the bars stay under the finger. */
      height: 1.25rem;
      align-items: end;
    }
    .text {
      background: var(--ground);
    }
  }
  .plot {
    border-top: 1px dashed var(--line);
    border-bottom: 1px solid var(--edge);
    cursor: crosshair;
    touch-action: pan-y;
    user-select: none;
  }
  svg {
    display: block;
    width: 100%;
    height: 64px;
  }
  @media (max-width: 699px) {
    svg {
      height: 44px;
    }
  }
  @media (min-width: 1800px) {
    svg {
      height: 96px;
    }
  }
  .selection {
    fill: var(--selected);
    stroke: var(--accent);
  }
  .other {
    fill: var(--neutral-mark);
    opacity: 0.75;
  }
  .cap {
    fill: var(--neutral-mark);
  }
  .warning {
    fill: var(--warn-mark);
  }
  .error {
    fill: var(--bad-mark);
  }
  .axis {
    position: relative;
    height: calc(1.125rem + 10px);
  }
  .axis span {
    position: absolute;
    top: 10px;
    padding-inline-start: var(--s1);
    border-inline-start: 1px solid var(--edge);
    line-height: 1rem;
    white-space: nowrap;
  }
  .missing {
    position: absolute;
    top: 2px;
    right: 0;
    height: 6px;
    background: var(--hatch);
    box-shadow: inset 2px 0 var(--warn-mark);
  }
</style>
