<!-- The results below the histogram: live controls, the node's hints, and the events, a table or an empty state. -->
<script lang="ts">
  import { plural, sentence } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { preferences } from '#lib/preferences.svelte.ts';
  import type { TimeRange } from '#lib/time-range.ts';
  import { Empty, ErrorMessage, Icon, Notice } from '#lib/ui/index.ts';
  import EventList from './EventList.svelte';
  import LiveStatus from './LiveStatus.svelte';
  import NoEvents from './NoEvents.svelte';
  import type { Results } from './results.svelte';
  import { eventId, type FieldActions } from './row';
  import { termPattern } from './terms';
  import type { Tail } from './tail.svelte';
  import type { SearchUrl } from './url';
  import ViewMenu from './ViewMenu.svelte';
  import { splitQuery } from './vql';

  interface Props {
    results: Results;
    tail?: Tail;
    url: SearchUrl;
    actions: FieldActions;
    /** The event list, while there is one. */
    list?: EventList;
    onrun: () => void;
    onlive: () => void;
    onrange: (range: TimeRange) => void;
  }

  let { results, tail, url, actions, list = $bindable(), onrun, onlive, onrange }: Props = $props();

  let reading = $state(false);

  const rows = $derived(tail?.started ? tail.rows : results.rows);
  const isEvents = $derived(tail?.started || results.rows.every((row) => eventId(row) && row._time));
  const showsPatterns = $derived(url.patterns && isEvents && !tail);
  const error = $derived(results.error ?? tail?.error);
  const hints = $derived(tail?.rows.length ? [] : (results.answer?.hints ?? []));
  const terms = $derived(termPattern(results.search?.q ?? ''));
  const archived = $derived(!url.archive && results.answer?.archived);

  $effect(() => tail?.hold(rows.length > 0 && (reading || url.event !== '')));

  function showWaiting() {
    tail?.showWaiting();
    list?.scrollToTop();
  }

  function loadMore() {
    if (!tail && !results.pageError) void results.nextPage();
  }
</script>

{#snippet hintList()}
  {#each hints as hint, at (at)}<p>{sentence(hint)}</p>{/each}
{/snippet}

{#snippet footer()}
  <footer class="row">
    {#if tail}
      <span class="note">Live shows the newest 10,000 events. Turn it off to see older ones.</span>
    {:else if results.pageError}
      <ErrorMessage
        error={results.pageError}
        retry={results.pageError.status === 410 ? onrun : () => results.nextPage()}
      />
    {:else}
      <span class="note">
        {plural(rows.length, isEvents ? 'event' : 'row')}
        {results.cursor ? 'loaded' : 'shown. End of results.'}
      </span>
      {#if results.cursor}
        <button class="button" type="button" aria-disabled={results.loadingPage} onclick={() => results.nextPage()}>
          Load more
        </button>
      {/if}
    {/if}
  </footer>
{/snippet}

<section aria-label="Results">
  <h2 class="sr-only">Results</h2>
  <header class="row" data-optional={tail ? undefined : true}>
    <button class="button" type="button" aria-pressed={tail !== undefined} onclick={onlive}>
      <span class={['dot', { on: tail?.following }]}></span>Live
    </button>
    {#if tail && !tail.error}<LiveStatus {tail} onshow={showWaiting} />{/if}
    {#if isEvents && !tail}
      <button
        class="button"
        type="button"
        aria-pressed={url.patterns}
        onclick={() => setParams({ patterns: !url.patterns || null })}
      >
        Patterns
      </button>
    {/if}
    {#if isEvents && !showsPatterns}
      <div class="end">
        <button
          class="button ghost"
          type="button"
          aria-pressed={preferences.wrapLines}
          onclick={() => (preferences.wrapLines = !preferences.wrapLines)}
        >
          <Icon name="wrap" />Wrap
        </button>
        <ViewMenu {url} {actions} />
      </div>
    {/if}
  </header>
  <div class="notices stack">
    <ErrorMessage {error} retry={error?.status === 400 ? undefined : onrun} />
    {#if results.phase === 'cancelled'}
      <Notice tone="warn">
        Query cancelled.{results.answer ? ' These are the results of the previous query.' : ''}
      </Notice>
    {/if}
    {#if tail && splitQuery(url.q).rest}
      <Notice>
        Live shows single events, so it ignores this part of the query: <code>{splitQuery(url.q).rest}</code>
      </Notice>
    {/if}
    {#if hints.length && !archived}
      <Notice>
        {#if rows.length && hints.length > 1}
          <details>
            <summary>{hints.length} hints about this query</summary>
            {@render hintList()}
          </details>
        {:else}
          {@render hintList()}
        {/if}
      </Notice>
    {/if}
    {#if archived}
      <Notice tone="warn">
        <p>Some events of this time range are only in the archive. Reading them takes longer.</p>
        <button class="button" type="button" onclick={() => setParams({ archive: true })}>
          Include archived events
        </button>
      </Notice>
    {/if}
  </div>
  {#if rows.length && showsPatterns && results.search}
    {#await import('./PatternList.svelte') then { default: PatternList }}<PatternList search={results.search} />{/await}
  {:else if rows.length && isEvents}
    {#key results.search}
      <EventList
        bind:this={list}
        {rows}
        {actions}
        {terms}
        lines={url.lines}
        openId={url.event}
        onopen={(event) => setParams({ event }, { replace: url.event !== '' })}
        onend={loadMore}
        onreading={(value) => (reading = value)}
        {footer}
      />
    {/key}
  {:else if rows.length && results.search && results.answer}
    {#await import('#lib/dashboards/ResultView.svelte')}
      <p class="notices muted" aria-busy="true">Loading…</p>
    {:then { default: ResultView }}
      <ResultView search={results.search} answer={results.answer} {rows} cursor={results.cursor} />
    {:catch error}
      <ErrorMessage {error} retry={() => location.reload()} />
    {/await}
    {@render footer()}
  {:else if tail && !error}
    <Empty title="Waiting for events">Events that match the query appear here as they arrive.</Empty>
  {:else if results.search && !error && !archived}
    <NoEvents search={results.search} {onrange} />
  {:else if results.running}
    <Empty title="Searching…" />
  {/if}
</section>

<style>
  section {
    display: flex;
    flex-direction: column;
    grid-area: list;
    min-width: 0;
    min-height: 0;
    overflow-y: auto;
  }
  header,
  footer {
    flex: none;
    min-height: var(--touch);
    padding-inline: var(--gutter);
  }
  header {
    --face: 32px;
    border-bottom: 1px solid var(--line);
  }
  .dot {
    width: 8px;
    height: 8px;
    border: 1.5px solid var(--edge);
    border-radius: 50%;
  }
  .on {
    border-color: var(--good-mark);
    background: var(--good-mark);
  }
  .end {
    display: flex;
    margin-inline: auto calc(-1 * var(--s2));
  }
  /* The target keeps its size, but the notice is only one line high. */
  summary {
    margin-block: calc((1lh - var(--touch)) / 2);
  }
  .notices {
    padding: var(--s3) var(--gutter);
  }
  .notices:not(:has(:global(*))) {
    display: none;
  }
</style>
