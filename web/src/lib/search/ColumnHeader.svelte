<!-- The heading of a column. It is dragged to move the column, and its edge to resize it. -->
<script lang="ts">
  import { preferences } from '#lib/preferences.svelte.ts';
  import Resizer from '#lib/ui/Resizer.svelte';
  import { kindOf } from './columns';
  import type { FieldActions } from './row';

  interface Props {
    name: string;
    heading: string;
    width?: string;
    actions: FieldActions;
    isMovable: boolean;
    /** Reports its width in pixels. */
    onmeasure?: (width: number) => void;
  }
  let { name, heading, width, actions, isMovable, onmeasure }: Props = $props();

  const DRAG_TYPE = 'application/x-vigil-column';
  let isTarget = $state(false);

  function onresize(pixels: number) {
    const others = preferences.columnWidths.filter((column) => column.name !== name);
    preferences.columnWidths = pixels ? [...others, { name, width: pixels }] : others;
  }

  function ondragover(event: DragEvent) {
    isTarget = event.dataTransfer?.types.includes(DRAG_TYPE) ?? false;
    if (isTarget) event.preventDefault();
  }

  function ondrop({ dataTransfer }: DragEvent) {
    isTarget = false;
    if (dataTransfer) actions.moveColumn(dataTransfer.getData(DRAG_TYPE), actions.columns.indexOf(name));
  }
</script>

<div
  role="columnheader"
  class={[kindOf(name), { sized: width }]}
  aria-label={heading}
  style:--width={width}
  bind:clientWidth={null, (pixels) => onmeasure?.(pixels ?? 0)}
>
  <!-- svelte-ignore a11y_no_static_element_interactions (the View menu does the same with buttons) -->
  <div
    class={['name', { target: isTarget }]}
    title={isMovable ? `Drag to move ${heading}` : undefined}
    draggable={isMovable}
    ondragstart={({ dataTransfer }) => dataTransfer?.setData(DRAG_TYPE, name)}
    ondragleave={() => (isTarget = false)}
    {ondragover}
    {ondrop}
  >
    {heading}
  </div>
  <Resizer label="Width of {heading}" edge="right" min={32} max={4000} {onresize} />
</div>

<style>
  .name {
    overflow: hidden;
    text-overflow: ellipsis;
  }
  [draggable='true'] {
    cursor: grab;
  }
  .target {
    background: var(--selected);
    box-shadow: inset 0 -2px var(--accent);
  }
</style>
