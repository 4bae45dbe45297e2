<!-- One event in the list: time, level, the chosen columns and as much of the message as there is room for. -->
<script lang="ts">
  import OriginLinks from '#lib/entities/OriginLinks.svelte';
  import { formatTime, plural } from '#lib/format.ts';
  import { traceOf } from '#lib/traces/id.ts';
  import TraceLink from '#lib/traces/TraceLink.svelte';
  import { Severity, Text } from '#lib/ui/index.ts';
  import { excerptOf, reveal, type Room } from '#lib/ui/segments.ts';
  import { withoutColours } from '#lib/ui/terminal.ts';
  import { cellOf, colouredMessageOf, levelOf, pairsOf } from './common';
  import { text, truncate, type Row } from './row';

  interface Props {
    row: Row;
    index: number;
    columns: { name: string; width?: string }[];
    terms?: RegExp;
    /** Shows all other fields after the message. */
    lines: boolean;
    room: Room;
    withDate: boolean;
    /** The one row that Tab stops at. */
    tabbable: boolean;
    current: boolean;
    onopen: () => void;
  }

  let { row, index, columns, terms, lines, room, withDate, tabbable, current, onopen }: Props = $props();

  const LEAD_LENGTH = 24;
  const time = $derived(text(row._time));
  const message = $derived(colouredMessageOf(row).trim());
  const content = $derived(message || pairsOf(row, 10 * room.length));
  const plain = $derived(withoutColours(content));
  const { start, end } = $derived(excerptOf(plain, terms, room));
  /** A message's first words say what it is about, so they stay in front of a distant match if there is room. */
  const lead = $derived.by(() => {
    const match = start ? terms?.exec(plain) : undefined;
    if (!match) return '';
    const spare = (room.visible ?? room.length) - (match.index + match[0].length - start);
    return spare < LEAD_LENGTH ? '' : `${reveal(plain.slice(0, Math.min(start, LEAD_LENGTH)).split(/\r?\n/)[0])} `;
  });
  const isCutInLine = $derived(end < plain.length && plain[end] !== '\n');
  const moreLines = $derived(plain.split('\n').length - plain.slice(start, end).split('\n').length);
  const traceField = $derived(traceOf(row)?.field);

  function onclick(event: MouseEvent) {
    if (event.target instanceof Element && event.target.closest('a')) return;
    // Dragging over a row selects its text and opens nothing.
    if (event.detail === 0 || getSelection()?.isCollapsed !== false) onopen();
  }
</script>

<!-- svelte-ignore a11y_click_events_have_key_events, a11y_interactive_supports_focus (the keyboard uses the button inside) -->
<div role="row" class="line" aria-rowindex={index + 2} aria-current={current || undefined} {onclick}>
  {#each columns as { name, width } (name)}
    {#if name === '_time'}
      <div role="cell" class={['time', { sized: width }]} style:--width={width}>
        <button type="button" data-row={index} tabindex={tabbable ? 0 : -1}>
          <span class="sr-only">Open event</span>
          {#if time}{withDate ? `${formatTime(time, 'date')} ` : ''}{formatTime(time, 'millis')}{/if}
        </button>
      </div>
    {:else if name === 'level'}
      <div role="cell" class={['level', { sized: width }]} style:--width={width}>
        <Severity level={reveal(truncate(levelOf(row), 20))} />
      </div>
    {:else if name === 'message'}
      <div role="cell" class={['message', { sized: width }]} style:--width={width}>
        <span class="text">
          {start ? `${lead}…` : ''}<Text text={content} {terms} {start} {end} />{isCutInLine
            ? '…'
            : ''}{#if lines && message}<span class="muted">
              <Text text=" {pairsOf(row, room.length)}" {terms} />
            </span>{/if}
        </span>
        {#if moreLines}<span class="badge">+{plural(moreLines, 'line')}</span>{/if}
        <TraceLink {row} {tabbable} />
      </div>
    {:else}
      {const cell = $derived(cellOf(row, name))}
      <div
        role="cell"
        class="column"
        title={cell.text && reveal(`${cell.name}: ${truncate(cell.text, 300)}`)}
        style:--width={width}
      >
        {#if traceField && cell.name === traceField}<TraceLink {row} {tabbable}>{cell.text}</TraceLink>
        {:else if name === 'host' || name === 'service'}<OriginLinks {row} kinds={[name]} {terms} tabbable={false} />
        {:else}<Text text={cell.text} {terms} end={300} />{/if}
      </div>
    {/if}
  {/each}
</div>

<style>
  .line {
    cursor: pointer;
  }
  .line:hover {
    background: var(--inset);
  }
  .line[aria-current] {
    background: var(--selected);
    box-shadow: inset 3px 0 var(--accent);
  }
  .line:has(:focus-visible) {
    outline: 2px solid var(--focus);
    outline-offset: -2px;
  }
  button {
    position: relative;
    width: 100%;
    height: var(--row);
    padding: 0;
    border: 0;
    background: none;
    outline-offset: -2px;
    text-align: start;
    cursor: inherit;
  }
  .column {
    color: var(--text-2);
  }
  .message {
    display: flex;
    align-items: center;
    gap: var(--s2);
  }
  .text {
    flex: 1;
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .badge {
    box-shadow: inset 0 0 0 1px var(--edge);
    color: var(--text-2);
    font: 0.6875rem / 1.125rem var(--sans);
  }
  @media (max-width: 699px) {
    /* A finger that means the line would hit the link. The details have it too. */
    .column :global(.origin-link) {
      pointer-events: none;
    }
    .text {
      display: -webkit-box;
      -webkit-box-orient: vertical;
      -webkit-line-clamp: 2;
      line-clamp: 2;
      line-height: 1.125rem;
      white-space: normal;
      overflow-wrap: anywhere;
    }
  }
</style>
