<!--
  Lays panels out in order on a twelve-column grid, which collapses on narrow screens. Panels are as high as their
  content until one of them has a height. In the editor they can be dragged and resized.
-->
<script lang="ts">
  import { tick, type Snippet } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import { announce, Icon, Text } from '#lib/ui/index.ts';
  import { drag } from './drag';
  import { allowedSize, keyOf, resized, ROW_HEIGHT, sectionOf, sizeOf, type Size } from './layout';
  import PanelControls from './PanelControls.svelte';
  import { GRID_COLUMNS, type Panel } from './schema';
  import { expandText, type Context } from './variables';

  interface Props {
    panels: Panel[];
    context: Context;
    editor?: { onchange: (panels: Panel[]) => void; onedit: (panel: Panel) => void; onremove: (panel: Panel) => void };
    children: Snippet<[panel: Panel, controls: Snippet]>;
  }
  let { panels, context, editor, children }: Props = $props();

  const RESIZE_KEYS: Record<string, [number, number]> = {
    ArrowLeft: [-1, 0],
    ArrowRight: [1, 0],
    ArrowUp: [0, -1],
    ArrowDown: [0, 1],
  };

  let grid: HTMLElement;
  let moving = $state<{ from: number; to: number; x: number; y: number }>();
  let resizing = $state<{ index: number; size: Size }>();
  const opened = new SvelteMap<Panel, boolean>();

  /** With the size that a drag would give one of them. */
  const sizes = $derived(
    panels.map((panel, index) => (index === resizing?.index ? resized(panel, resizing.size) : panel)),
  );
  const isSized = $derived(sizes.some(({ height }) => height));
  const isOpen = (section?: Panel) => section?.type !== 'section' || (opened.get(section) ?? !section.collapsed);

  async function move(from: number, to: number) {
    if (to === from || to < 0 || to >= panels.length) return;
    const focused = document.activeElement;
    const moved = panels.toSpliced(from, 1).toSpliced(to, 0, panels[from]);
    const section = sectionOf(moved, to);
    if (section) opened.set(section, true);
    editor?.onchange(moved);
    announce(`Moved to position ${to + 1} of ${panels.length}`);
    // Moving an element in the document takes the focus from it.
    await tick();
    if (focused instanceof HTMLElement && grid.contains(focused)) focused.focus();
  }

  function resize(index: number, size: Size) {
    editor?.onchange(panels.with(index, resized(panels[index], size)));
    announce(`${size.width} of ${GRID_COLUMNS} columns wide, ${size.height} rows high`);
  }

  /** The panel whose place is nearest to the pointer. Offsets ignore how far the dragged one is shifted. */
  function indexNear({ clientX, clientY }: PointerEvent): number {
    const { left, top } = grid.getBoundingClientRect();
    const outside = (at: number, start: number, length: number) => Math.max(start - at, 0, at - start - length);
    const distance = (cell: HTMLElement) =>
      outside(clientY - top, cell.offsetTop, cell.offsetHeight) * grid.clientWidth +
      outside(clientX - left, cell.offsetLeft, cell.offsetWidth);
    const cells = [...grid.querySelectorAll<HTMLElement>(':scope > [data-index]')];
    return Number(cells.reduce((best, cell) => (distance(cell) < distance(best) ? cell : best)).dataset.index);
  }

  function startMove(press: PointerEvent, from: number) {
    drag(press, {
      onmove: (x, y, pointer) => (moving = { from, to: indexNear(pointer), x, y }),
      onend(isDropped) {
        if (isDropped && moving) void move(from, moving.to);
        moving = undefined;
      },
    });
  }

  function grabByTitle(press: PointerEvent, index: number) {
    const isTitle = press.target instanceof Element && press.target.matches('header, h2, header > h2 *');
    if (editor && isTitle && press.pointerType === 'mouse') startMove(press, index);
  }

  function startResize(press: PointerEvent, index: number) {
    const { width, height } = sizeOf(panels[index]);
    const column = grid.clientWidth / GRID_COLUMNS;
    drag(press, {
      onmove: (x, y) => (resizing = { index, size: allowedSize(width + x / column, height + y / ROW_HEIGHT) }),
      onend(isDropped) {
        if (isDropped && resizing) resize(index, resizing.size);
        resizing = undefined;
      },
    });
  }

  function resizeByKey(event: KeyboardEvent, index: number) {
    if (!(event.key in RESIZE_KEYS)) return;
    event.preventDefault();
    const [wider, higher] = RESIZE_KEYS[event.key];
    const { width, height } = sizeOf(panels[index]);
    resize(index, allowedSize(width + wider, height + higher));
  }

  // A style attribute would violate the content security policy; the CSSOM does not.
  const place = (index: number) => (cell: HTMLElement) => {
    const { width, height } = sizeOf(sizes[index]);
    cell.style.setProperty('--span', String(width));
    cell.style.setProperty('--rows', String(height));
    cell.style.translate = moving?.from === index ? `${moving.x}px ${moving.y}px` : '';
  };
</script>

<div class={['grid', { dragging: moving }]} data-sized={isSized || undefined} bind:this={grid}>
  {#each panels as panel, index (keyOf(panel))}
    {const isSection = $derived(panel.type === 'section')}
    {#snippet controls()}
      {#if editor}
        <PanelControls
          title={panel.title}
          {index}
          count={panels.length}
          ongrab={(press) => startMove(press, index)}
          onmove={(to) => move(index, to)}
          onedit={() => editor.onedit(panel)}
          oncopy={() => editor.onchange(panels.toSpliced(index + 1, 0, { ...panel, title: `${panel.title} (copy)` }))}
          onremove={() => editor.onremove(panel)}
        />
      {/if}
    {/snippet}
    {#if isSection || isOpen(sectionOf(panels, index))}
      <!-- svelte-ignore a11y_no_static_element_interactions (the grip among the controls does the same) -->
      <div
        class={[
          isSection ? 'section' : 'cell',
          {
            half: panel.width <= 6,
            number: panel.type === 'number',
            editable: editor,
            lifted: moving?.from === index,
            target: (moving?.to === index && moving.from !== index) || resizing?.index === index,
          },
        ]}
        data-index={index}
        data-testid={isSection ? undefined : 'panel'}
        onpointerdown={(press) => grabByTitle(press, index)}
        {@attach place(index)}
      >
        {#if isSection}
          <h2>
            <button
              class="menu-item"
              type="button"
              aria-expanded={isOpen(panel)}
              onclick={() => opened.set(panel, !isOpen(panel))}
            >
              <Icon name={isOpen(panel) ? 'down' : 'right'} /><Text text={expandText(panel.title, context)} />
            </button>
          </h2>
          {@render controls()}
        {:else}
          {@render children(panel, controls)}
          {#if editor}
            <button
              class="icon-button corner"
              type="button"
              data-dense
              title="Drag, or use the arrow keys"
              aria-label="Resize {panel.title}"
              onpointerdown={(press) => startResize(press, index)}
              onkeydown={(event) => resizeByKey(event, index)}
            >
              <Icon name="down" />
            </button>
          {/if}
        {/if}
      </div>
    {/if}
  {/each}
</div>

<style>
  .grid {
    position: relative;
    display: grid;
    grid-template-columns: repeat(12, minmax(0, 1fr));
    gap: var(--s4);
  }
  .cell {
    position: relative;
    container: panel / inline-size;
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
    grid-column: span var(--span, 12);
  }
  [data-sized] > .cell {
    height: calc(var(--rows) * 40px - var(--s4));
  }
  .section {
    display: flex;
    flex-wrap: wrap;
    grid-column: 1 / -1;
    align-items: center;
    margin-block: calc(-1 * var(--s2));
  }
  h2 {
    flex: 1 1 16ch;
    overflow-wrap: anywhere;
  }
  .menu-item {
    padding-inline: var(--s1);
    font: inherit;
  }
  .editable :global(header) {
    cursor: grab;
  }
  .dragging {
    overflow-x: clip;
  }
  .lifted {
    z-index: 5;
    box-shadow: var(--shadow);
    opacity: 0.8;
  }
  .target {
    border-radius: var(--round);
    outline: 2px dashed var(--accent);
    outline-offset: -2px;
  }
  .corner {
    position: absolute;
    right: 0;
    bottom: 0;
    cursor: nwse-resize;
    touch-action: none;
  }
  .corner > :global(svg) {
    rotate: -45deg;
  }
  @media (min-width: 1100px) {
    [data-sized] {
      grid-auto-rows: minmax(24px, auto);
    }
    [data-sized] > .cell {
      grid-row: span var(--rows);
    }
  }
  @media (max-width: 1099px) {
    .cell {
      grid-column: span 12;
    }
    .half {
      grid-column: span 6;
    }
  }
  @media (max-width: 699px) {
    .grid {
      grid-template-columns: repeat(2, minmax(0, 1fr));
      gap: var(--s3);
    }
    .cell {
      grid-column: span 2;
    }
  }
  @media (min-width: 360px) and (max-width: 699px) {
    .half.number {
      grid-column: auto;
    }
  }
</style>
