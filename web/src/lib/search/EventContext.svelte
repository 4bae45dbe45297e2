<!-- The lines around one event: those of its stream by time, or all that its node received, in order of arrival. -->
<script lang="ts">
  import { tick } from 'svelte';
  import { resource } from '#lib/api/resource.svelte.ts';
  import OriginLinks from '#lib/entities/OriginLinks.svelte';
  import { formatTime, plural } from '#lib/format.ts';
  import { href, setParams, type Params } from '#lib/nav.ts';
  import TraceLink from '#lib/traces/TraceLink.svelte';
  import { Checkbox, Icon, Loaded, reveal, Severity, Text } from '#lib/ui/index.ts';
  import { colouredMessageOf, levelOf, originOf, pairsOf } from './common';
  import Completeness from './Completeness.svelte';
  import LongText from './LongText.svelte';
  import { fetchContext } from './query';
  import { eventId, text, truncate, type Row } from './row';
  import { fetchSurroundings, streamOf, type Surroundings } from './surroundings';
  import { absoluteRange, AROUND_MAX, type SearchUrl } from './url';

  let { event, url, terms }: { event: Row; url: SearchUrl; terms?: RegExp } = $props();

  let viewport: HTMLElement;
  /** The line that stays in place while more are loaded. */
  let kept: { line: Element; top: number } | undefined;

  const id = $derived(text(event._id));
  const { around, byArrival } = $derived(url);
  const stream = $derived(streamOf(event));
  const chosen = $derived(stream.filter(({ name }) => !byArrival && (url.same?.includes(name) ?? true)));
  const filter = $derived(chosen.map(({ condition }) => condition).join(' ') || '*');

  const context = resource<Surroundings>(async (signal) =>
    byArrival ? { rows: await fetchContext(id, around, signal) } : fetchSurroundings(event, filter, around, signal),
  );
  const rows = $derived(context.data?.rows ?? []);
  const position = $derived(rows.findIndex((row) => eventId(row) === id));
  const isMixed = $derived(rows.some((row) => originOf(row) !== originOf(event)));
  const dayOf = (row: Row) => formatTime(text(row._time), 'date');
  const withDate = $derived(rows.some((row) => dayOf(row) !== dayOf(event)));
  const searchHref = $derived.by(() => {
    const times = [event, ...rows].map((row) => Date.parse(text(row._time)));
    return href('/search', {
      q: filter,
      class: url.class,
      ...absoluteRange(Math.min(...times), Math.max(...times) + 1000),
    });
  });

  const change = (params: Params) => setParams(params, { replace: true });
  const ownLine = () => viewport?.querySelector('li[aria-current]');

  function toggle(toggled: string) {
    const names = chosen.map(({ name }) => name);
    const same = names.includes(toggled) ? names.filter((name) => name !== toggled) : [...names, toggled];
    void change({ same, sources: same.length ? null : 'all' });
  }

  function showMore() {
    const line = ownLine();
    if (line) kept = { line, top: line.getBoundingClientRect().top };
    void change({ around: Math.min(around * 3, AROUND_MAX) });
  }

  function scrollToEvent() {
    if (kept?.line.isConnected) viewport.scrollTop += kept.line.getBoundingClientRect().top - kept.top;
    else ownLine()?.scrollIntoView({ block: 'center' });
    kept = undefined;
  }

  $effect(() => {
    if (rows.length) void tick().then(scrollToEvent);
  });
</script>

{#snippet edge(side: string, count: number)}
  <p class="edge note">
    {#if count < around && !context.loading}No {side} lines.
    {:else if around < AROUND_MAX}
      <button class="text-button" type="button" onclick={showMore}>Show {side} lines</button>
    {:else}At most {plural(AROUND_MAX, 'line')} are shown on each side. Open them as a search to go further.{/if}
  </p>
{/snippet}

<h3 class="sr-only">Surrounding events</h3>
<div class="row controls">
  {#if stream.length}<span class="muted">Same</span>{/if}
  {#each stream as field (field.name)}
    {const isChosen = $derived(chosen.includes(field))}
    <button class="button" type="button" aria-pressed={isChosen} onclick={() => toggle(field.name)}>
      <Icon name={isChosen ? 'check' : 'plus'} />
      <span class="field">{field.name} <strong><Text text={truncate(field.value, 80)} /></strong></span>
    </button>
  {/each}
  <div class="row end">
    {#if context.data?.incomplete}<Completeness answer={context.data.incomplete} />{/if}
    <Checkbox
      label="All, in order of arrival"
      checked={byArrival}
      onchange={() => change({ sources: byArrival ? null : 'arrival' })}
    />
    <a class="button ghost" href={searchHref}><Icon name="search" />Open as search</a>
  </div>
</div>
<div class="lines" aria-busy={context.loading} data-dense bind:this={viewport}>
  <Loaded resource={context}>
    {@render edge('earlier', position)}
    <ol class="mono" aria-label="Surrounding events">
      {#each rows as row, at (eventId(row))}
        <li aria-current={at === position || undefined}>
          <button
            class="time muted"
            type="button"
            title="Open this event"
            onclick={() => setParams({ event: eventId(row), tab: null })}
          >
            {withDate ? dayOf(row) : ''}
            {formatTime(text(row._time), 'millis')}
          </button>
          <span class="level"><Severity level={reveal(truncate(levelOf(row), 7))} /></span>
          {#if isMixed}<span class="origin muted"><OriginLinks {row} tabbable={false} /></span>{/if}
          <div class="message">
            <LongText value={colouredMessageOf(row) || pairsOf(row, 600)} lines={6} {terms} format={(line) => line} />
          </div>
          <TraceLink {row} />
        </li>
      {/each}
    </ol>
    {@render edge('later', rows.length - position - 1)}
  </Loaded>
</div>

<style>
  .controls {
    --face: 32px;
    padding-inline: var(--gutter);
    border-bottom: 1px solid var(--line);
  }
  .field,
  .origin {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .end {
    margin-inline-start: auto;
  }
  .lines {
    position: relative;
    flex: 1 1 0;
    min-height: 12rem;
    padding-inline: var(--gutter);
    overflow: auto;
    overflow-anchor: none;
  }
  .edge {
    padding-block: var(--s1);
  }
  li {
    display: flex;
    align-items: baseline;
    gap: 0 var(--s3);
    margin-inline: calc(-1 * var(--gutter));
    padding-inline: var(--gutter);
  }
  li:hover {
    background: var(--inset);
  }
  li[aria-current] {
    background: var(--selected);
    box-shadow: inset 3px 0 var(--accent);
  }
  .time {
    min-height: var(--row);
    padding: 0;
    border: 0;
    background: none;
    outline-offset: -2px;
    cursor: pointer;
  }
  .time:hover {
    text-decoration: underline;
  }
  .level {
    min-width: calc(5ch + 8px);
  }
  .origin {
    width: 26ch;
  }
  .message {
    flex: 1;
    min-width: 0;
  }
  @media (max-width: 699px) {
    li {
      flex-wrap: wrap;
      padding-bottom: var(--s1);
      border-bottom: 1px solid var(--line);
    }
    .end {
      margin: 0;
    }
    .origin {
      flex: 1;
    }
    .message {
      flex-basis: 100%;
      order: 1;
    }
  }
</style>
