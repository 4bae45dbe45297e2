<!-- An edge of its parent that is dragged, or moved with the arrow keys. A double click or Enter resets the width. -->
<script lang="ts">
  interface Props {
    label: string;
    edge: 'left' | 'right';
    min: number;
    max: number;
    /** Zero stands for the default width. */
    onresize: (width: number) => void;
  }
  let { label, edge, min, max, onresize }: Props = $props();

  const KEY_STEP = 24;
  let width = $state(0);
  let drag: { x: number; width: number } | undefined;

  function move(startWidth: number, distance: number) {
    const wanted = startWidth + (edge === 'right' ? distance : -distance);
    onresize(Math.round(Math.max(min, Math.min(max, wanted))));
  }

  function onpointerdown(event: PointerEvent & { currentTarget: HTMLElement }) {
    event.preventDefault();
    event.currentTarget.setPointerCapture(event.pointerId);
    drag = { x: event.clientX, width };
  }

  function onkeydown(event: KeyboardEvent) {
    const distance = { ArrowLeft: -KEY_STEP, ArrowRight: KEY_STEP }[event.key];
    if (distance) move(width, distance);
    else if (event.key === 'Enter') onresize(0);
    else return;
    event.preventDefault();
  }
</script>

<div class="ruler" bind:offsetWidth={width}></div>
<div
  class="resizer {edge}"
  role="separator"
  tabindex="0"
  aria-label={label}
  aria-orientation="vertical"
  aria-valuemin={min}
  aria-valuemax={max}
  aria-valuenow={width}
  {onpointerdown}
  onpointermove={(event) => drag && move(drag.width, event.clientX - drag.x)}
  onlostpointercapture={() => (drag = undefined)}
  ondblclick={() => onresize(0)}
  {onkeydown}
></div>

<style>
  .ruler {
    position: absolute;
    inset: 0 0 auto;
  }
  .resizer {
    position: absolute;
    z-index: 2;
    inset-block: 0;
    width: 24px;
    outline-offset: -2px;
    cursor: col-resize;
    touch-action: none;
  }
  /* It stays clear of the neighbour's scroll bar. */
  .left {
    --grip: 4px;
    left: -4px;
  }
  .right {
    --grip: 11px;
    right: -18px;
  }
  .resizer::after {
    content: '';
    position: absolute;
    inset: 0 auto 0 var(--grip);
    height: min(50%, 40px);
    margin-block: auto;
    border-left: 1px solid var(--edge);
  }
  .left::after {
    border-left-width: 3px;
  }
  .resizer:is(:hover, :active)::after {
    height: 100%;
    border-left: 2px solid var(--accent);
  }
  @media (max-width: 699px) {
    .resizer {
      display: none;
    }
  }
</style>
