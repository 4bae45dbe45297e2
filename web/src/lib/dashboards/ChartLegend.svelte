<!-- The legend of a chart. A click shows one series alone; with Ctrl, Cmd or Shift it adds or removes the series. -->
<script lang="ts">
  import { truncate } from '#lib/search/row.ts';
  import { reveal, Text } from '#lib/ui/index.ts';
  import type { StyledSeries } from './plot';
  import Swatch from './Swatch.svelte';

  interface Props {
    label: string;
    entries: (StyledSeries & { value: string; isShown: boolean })[];
    /** What the values are. */
    caption: string;
    /** The names of the series to draw. If it is empty, all are drawn that no override hides. */
    chosen: string[];
    onchoose: (names: string[]) => void;
    /** Reports the position of the entry that has the pointer or the focus. */
    onpoint: (index: number | undefined) => void;
  }
  let { label, entries, caption, chosen, onchoose, onpoint }: Props = $props();

  function choose(event: MouseEvent, name: string) {
    const isChosen = chosen.includes(name);
    if (event.ctrlKey || event.metaKey || event.shiftKey) {
      const shown = entries.filter(({ isShown }) => isShown).map((entry) => entry.name);
      onchoose(shown.includes(name) ? shown.filter((other) => other !== name) : [...shown, name]);
    } else {
      onchoose(isChosen && chosen.length === 1 ? [] : [name]);
    }
  }
</script>

<ul aria-label="Legend: {label}" data-dense>
  {#each entries as { name, stroke, shape, axis, value, isShown }, index (index)}
    <li>
      <button
        type="button"
        class={{ hidden: !isShown }}
        title={reveal(name)}
        aria-pressed={chosen.includes(name)}
        onclick={(event) => choose(event, name)}
        onpointerenter={() => onpoint(index)}
        onpointerleave={() => onpoint(undefined)}
        onfocus={() => onpoint(index)}
        onblur={() => onpoint(undefined)}
      >
        <Swatch {stroke} filled={shape === 'stack'} />
        <span>
          <Text text={truncate(name, 160)} />
          {#if axis === 'right'}<span class="muted">(right axis)</span>{/if}
        </span>
        <strong>{value}</strong>
      </button>
    </li>
  {/each}
  <li class="muted caption">{caption}</li>
</ul>

<style>
  ul {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 var(--s2);
    font-size: var(--size-note);
    max-height: calc(var(--legend-rows, 5.5) * var(--row));
    overflow-y: auto;
  }
  button {
    display: flex;
    align-items: center;
    gap: 6px;
    min-height: var(--row);
    padding: 0 var(--s1);
    border: 0;
    border-radius: var(--round-small);
    background: none;
    text-align: start;
    overflow-wrap: anywhere;
    outline-offset: -2px;
    cursor: pointer;
  }
  button:hover {
    background: var(--inset);
  }
  .hidden {
    color: var(--text-2);
    text-decoration: line-through;
  }
  strong {
    white-space: nowrap;
  }
  .caption {
    margin-inline-start: auto;
  }
</style>
