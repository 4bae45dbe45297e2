<!-- The controls above a waterfall, and their keys: find, errors, collapse and zoom. -->
<script lang="ts">
  import { formatNumber } from '#lib/format.ts';
  import { shortcuts, type Shortcut } from '#lib/shortcuts.svelte.ts';
  import { Icon, type IconName } from '#lib/ui/index.ts';
  import { stretch } from './axis';
  import { hasFailed, nextMatch } from './tree';
  import type { WaterfallState } from './state.svelte';

  interface Props {
    view: WaterfallState;
    /** Called on Escape in the input, to give the focus to the spans. */
    onleave: () => void;
  }
  let { view, onleave }: Props = $props();

  type Tool = Shortcut & { icon: IconName };

  let input: HTMLInputElement;

  const failed = $derived(view.nodes.filter(hasFailed));
  const position = $derived(view.matches.indexOf(view.active) + 1);

  const step = (direction: 1 | -1) => view.moveTo(nextMatch(view.matches, view.active, direction));
  const move = (startBy: number, endBy: number) => view.zoomTo(stretch(view.zoom, startBy, endBy));

  function showNextError() {
    const isUnread = failed.includes(view.active) && view.active !== view.open;
    if (failed.length > 0) view.showDetails(isUnread ? view.active : nextMatch(failed, view.active, 1));
  }

  const STEPS: Tool[] = [
    { keys: 'N', label: 'Previous match', icon: 'up', run: () => step(-1) },
    { keys: 'n', label: 'Next match', icon: 'down', run: () => step(1) },
  ];
  const ZOOM_IN: Tool = { keys: '+', label: 'Zoom in', icon: 'zoom-in', run: () => view.zoomIn() };
  const WHILE_ZOOMED: Tool[] = [
    { keys: '-', label: 'Zoom out', icon: 'zoom-out', run: () => move(-0.5, 0.5) },
    { keys: '[', label: 'Earlier', icon: 'left', run: () => move(-0.5, -0.5) },
    { keys: ']', label: 'Later', icon: 'right', run: () => move(0.5, 0.5) },
    { keys: '0', label: 'Show the whole trace', icon: 'fit', run: () => view.zoomTo() },
  ];
  shortcuts('Waterfall', [
    { keys: '/', label: 'Find a span', run: () => input.select() },
    ...STEPS,
    { keys: 'e', label: 'Next error', run: showNextError },
    { keys: 'c', label: 'Collapse or expand all spans', run: () => view.toggleAll() },
    { keys: 'z', label: 'Zoom to the span', run: () => view.zoomToSpan(view.active) },
    ZOOM_IN,
    ...WHILE_ZOOMED,
  ]);

  function onkeydown({ key, shiftKey }: KeyboardEvent) {
    if (key === 'Enter') step(shiftKey ? -1 : 1);
    if (key === 'Escape') onleave();
  }
</script>

{#snippet tool({ label, keys, icon, run }: Tool, isEnabled: boolean)}
  <button
    class="button ghost tool"
    type="button"
    title="{label} ({keys})"
    aria-label={label}
    aria-disabled={!isEnabled}
    onclick={run}
  >
    <Icon name={icon} />
  </button>
{/snippet}

<div class="group find">
  <input
    class="input"
    aria-label="Find a span"
    placeholder="Find a name or attribute"
    spellcheck="false"
    value={view.find}
    bind:this={input}
    oninput={() => view.search(input.value)}
    {onkeydown}
  />
  {#if view.matches.length > 0}{#each STEPS as each (each)}{@render tool(each, true)}{/each}{/if}
  <span class="note" role="status">
    {#if position > 0}{formatNumber(position)} of {formatNumber(view.matches.length)}
    {:else if view.find.trim()}{formatNumber(view.matches.length)} found{/if}
  </span>
</div>
{#if failed.length > 0}<button class="button" type="button" onclick={showNextError}>Next error</button>{/if}
<button class="button" type="button" onclick={() => view.toggleAll()}>
  {view.collapsed.size > 0 ? 'Expand all' : 'Collapse all'}
</button>
<div class="group">
  {@render tool(ZOOM_IN, true)}
  {#each WHILE_ZOOMED as each (each)}{@render tool(each, view.isZoomed)}{/each}
</div>

<style>
  .group {
    display: flex;
    align-items: center;
  }
  .find {
    flex: 1 1 280px;
    min-width: 0;
  }
  input {
    max-width: 280px;
  }
  .note {
    flex: none;
    padding-inline-start: var(--s2);
  }
  .button.tool[aria-disabled='true'] {
    --ring: transparent;
    color: var(--edge);
  }
</style>
