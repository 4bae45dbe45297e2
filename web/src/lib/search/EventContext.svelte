<!-- The events around one event: its neighbours in the same log, or those of all sources by time. -->
<script lang="ts">
  import { resource } from '$lib/api/resource.svelte';
  import { formatTime } from '$lib/format';
  import { setParams } from '$lib/nav';
  import TraceLink from '$lib/traces/TraceLink.svelte';
  import { Checkbox, Loaded, Severity } from '$lib/ui';
  import { fetchContext, runQuery } from './query';
  import { levelOf, messageOf, pairsOf } from './common';
  import { eventId, text, truncate, type Row } from './row';
  import type { SearchUrl } from './url';

  let { event, url }: { event: Row; url: SearchUrl } = $props();

  const AROUND_MAX = 1000;
  const HOUR = 3_600_000;

  const id = $derived(url.event);
  const time = $derived(text(event._time));
  const around = $derived(url.around);
  const allSources = $derived(url.allSources);
  const eventClass = $derived(id.split('.').at(-2));

  async function byTime(signal: AbortSignal): Promise<Row[]> {
    const shifted = (by: number) => new Date(Date.parse(time) + by).toISOString();
    const [before, after] = await Promise.all([
      runQuery({ q: '*', class: eventClass, from: shifted(-HOUR), to: time, limit: around }, signal),
      runQuery(
        { q: `* | sort by _time | limit ${around + 1}`, class: eventClass, from: time, to: shifted(HOUR) },
        signal,
      ),
    ]);
    // Among many events with the same time this one may not be within the limit.
    const self = after.rows.some((row) => eventId(row) === id) ? [] : [event];
    return [...before.rows.reverse(), ...self, ...after.rows];
  }

  const context = resource((signal) => (allSources ? byTime(signal) : fetchContext(id, around, signal)));
</script>

<h3 class="sr-only">Surrounding events</h3>
<Checkbox
  label="All sources, by time"
  hint={allSources
    ? 'Showing events of all sites within an hour, oldest first.'
    : 'Showing the log of the site that received this event, in order of arrival.'}
  checked={allSources}
  onchange={() => setParams({ sources: allSources ? null : 'all' }, { replace: true })}
/>
<Loaded resource={context}>
  {#snippet children(rows)}
    <ol aria-label="Surrounding events" data-dense>
      {#each rows as row, at (at)}
        <li>
          <button
            class="mono"
            type="button"
            aria-current={eventId(row) === id || undefined}
            onclick={() => setParams({ event: eventId(row) })}
            {@attach (button) => {
              if (eventId(row) === id) button.scrollIntoView({ block: 'nearest' });
            }}
          >
            <span class="muted">{formatTime(text(row._time), 'millis')}</span>
            {#if levelOf(row)}<Severity level={truncate(levelOf(row), 20)} />{/if}
            {truncate(messageOf(row) || pairsOf(row, 200), 200)}
          </button>
          <TraceLink {row} />
        </li>
      {/each}
    </ol>
    {#if around < AROUND_MAX && rows.length > around}
      <button
        class="button"
        type="button"
        onclick={() => setParams({ around: Math.min(around * 3, AROUND_MAX) }, { replace: true })}
      >
        Show more on both sides
      </button>
    {/if}
  {/snippet}
</Loaded>

<style>
  ol {
    margin: var(--s2) calc(-1 * var(--gutter));
  }
  li {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
  }
  li button {
    display: block;
    width: 100%;
    min-height: var(--row);
    padding: 3px var(--gutter);
    overflow: hidden;
    border: 0;
    background: none;
    outline-offset: -2px;
    text-align: start;
    text-overflow: ellipsis;
    white-space: nowrap;
    scroll-margin-bottom: calc(4 * var(--row));
    cursor: pointer;
  }
  li button:hover {
    background: var(--inset);
  }
  li button[aria-current] {
    background: var(--selected);
    box-shadow: inset 3px 0 var(--accent);
  }
</style>
