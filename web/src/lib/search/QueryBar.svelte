<!-- The query editor with event class, time range, and the button that runs or cancels. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { capitalize } from '#lib/format.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import type { Params } from '#lib/nav.ts';
  import type { TimeRange } from '#lib/time-range.ts';
  import { Icon, Popover, TimeRangePicker } from '#lib/ui/index.ts';
  import HistoryMenu from './HistoryMenu.svelte';
  import { vql } from './language';
  import QueryEditor from './QueryEditor.svelte';
  import SavedSearches from './SavedSearches.svelte';
  import SyntaxHelp from './SyntaxHelp.svelte';
  import { CLASSES, type SearchUrl } from './url';

  interface Props {
    draft: string;
    /** Whether a phone shows all controls of the page. */
    toolsOpen: boolean;
    url: SearchUrl;
    running: boolean;
    onrun: (params?: Params) => void;
    onrange: (range: TimeRange) => void;
    oncancel: () => void;
  }

  let { draft = $bindable(), toolsOpen = $bindable(), url, running, onrun, onrange, oncancel }: Props = $props();

  let editor: { focus(): void };
  let classesOpen = $state(false);
  let pickerOpen = $state(false);

  const { from, to, class: eventClass } = $derived(url);
  const scope = $derived({ from, to, class: eventClass });
  const language = $derived(vql(scope));

  function chooseClass(name: string) {
    classesOpen = false;
    onrun({ class: name === 'logs' ? null : name, event: null, col: null });
  }

  async function edit(query: string) {
    draft = query;
    await tick();
    editor.focus();
  }

  shortcuts('Search', [
    { keys: '/', label: 'Edit the query', run: () => editor.focus() },
    { keys: 't', label: 'Choose the time range', run: () => (pickerOpen = true) },
  ]);
</script>

<div class="bar" role="search">
  <div class="query">
    <QueryEditor bind:this={editor} bind:value={draft} {language} onrun={() => onrun()} />
  </div>
  <div class="controls">
    <div class="optional" data-optional><SyntaxHelp onchoose={edit} /></div>
    <HistoryMenu {onrun} />
    <div class="optional" data-optional>
      <SavedSearches
        search={{ query: draft, ...scope, columns: url.columns, chart: url.chart, unit: url.unit }}
        {onrun}
      />
      <Popover label="Event class" bind:open={classesOpen}>
        {#snippet trigger()}<span class="sr-only">Event class:</span>
          {capitalize(eventClass)}<Icon name="down" />{/snippet}
        {#each CLASSES as name (name)}
          <button class="menu-item" type="button" aria-current={name === eventClass} onclick={() => chooseClass(name)}>
            {capitalize(name)}
          </button>
        {/each}
      </Popover>
    </div>
    <div class="range"><TimeRangePicker range={{ from, to }} onchange={onrange} bind:open={pickerOpen} /></div>
    <button class="button more" type="button" aria-expanded={toolsOpen} onclick={() => (toolsOpen = !toolsOpen)}>
      Tools<Icon name={toolsOpen ? 'up' : 'down'} />
    </button>
  </div>
  <button class={['button run', { primary: !running }]} type="button" onclick={() => (running ? oncancel() : onrun())}>
    {running ? 'Cancel' : 'Run'}
  </button>
</div>

<style>
  .bar {
    --face: var(--touch);
    display: flex;
    flex-wrap: wrap;
    align-items: start;
    gap: var(--s2);
    padding: var(--s2) var(--gutter);
    border-bottom: 1px solid var(--line);
  }
  .query {
    flex: 1 1 28rem;
    min-width: 0;
  }
  .controls,
  .optional {
    display: contents;
  }
  .run {
    min-width: 4.75rem;
  }
  .more {
    display: none;
  }
  @media (max-width: 699px) {
    .bar {
      gap: 0 var(--s1);
      padding-block: var(--s1) 0;
      border: 0;
    }
    .query {
      flex-basis: 0;
    }
    .controls {
      --face: 36px;
      display: flex;
      flex-wrap: wrap;
      gap: inherit;
      order: 1;
      width: 100%;
    }
    .controls :global(.button) {
      gap: var(--s1);
      padding-inline: var(--s2);
    }
    .controls :global([data-label]) {
      position: absolute;
      width: 1px;
      overflow: hidden;
      white-space: nowrap;
      clip-path: inset(50%);
    }
    .optional {
      display: flex;
      gap: inherit;
      order: 1;
    }
    /* Wide enough to send the optional controls to a line of their own. */
    .range {
      display: grid;
      flex: 1 1 calc(100% - 9.5rem);
      grid-template-columns: minmax(0, 1fr);
      min-width: 0;
    }
    .range :global([data-range]) {
      overflow: hidden;
      text-overflow: ellipsis;
      white-space: nowrap;
    }
    .more {
      display: inline-flex;
    }
  }
</style>
