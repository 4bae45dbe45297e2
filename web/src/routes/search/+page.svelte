<!-- The search page. Its state is the URL: controls change the URL, and a change of the URL runs the search. -->
<script lang="ts">
  import { onDestroy, untrack } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { busyWhile } from '#lib/busy.svelte.ts';
  import { keepOnSignIn, paramsOf, setParams, type Params } from '#lib/nav.ts';
  import { preferences } from '#lib/preferences.svelte.ts';
  import type EventList from '#lib/search/EventList.svelte';
  import { toggleValue } from '#lib/search/facets.ts';
  import FieldList from '#lib/search/FieldList.svelte';
  import { addToHistory } from '#lib/search/history.ts';
  import QueryBar from '#lib/search/QueryBar.svelte';
  import ResultPane from '#lib/search/ResultPane.svelte';
  import { eventScope, Results } from '#lib/search/results.svelte.ts';
  import { allColumns, shortColumns, toggled } from '#lib/search/columns.ts';
  import { defaultColumns } from '#lib/search/common.ts';
  import { eventId, type FieldActions } from '#lib/search/row.ts';
  import Summary from '#lib/search/Summary.svelte';
  import { Tail } from '#lib/search/tail.svelte.ts';
  import Timeline from '#lib/search/Timeline.svelte';
  import { CLOSED_EVENT, columnParams, readUrl } from '#lib/search/url.ts';
  import { addCondition, equals } from '#lib/search/vql.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import type { TimeRange } from '#lib/time-range.ts';
  import { ErrorMessage, Icon, Page } from '#lib/ui/index.ts';

  const RECOUNT_MS = 5000;
  const results = new Results();
  /** The event panel lies over the page, which then must not take the focus. */
  const overlay = new MediaQuery('max-width: 1279px');
  let list = $state<EventList>();
  let visibility = $state<DocumentVisibilityState>();
  let fieldsOpen = $state(false);
  /** On a phone, whatever is marked `data-optional` is hidden until asked for, so that results start high up. */
  let toolsOpen = $state(false);
  let reruns = $state(0);

  const url = $derived(readUrl(page.url));
  // Each is derived separately, so that opening an event or choosing columns does not run the search again.
  const { q, from, to, class: eventClass, archive, live } = $derived(url);
  const search = $derived({ q, from, to, class: eventClass, archive, live, reruns });
  const tail = $derived(live ? new Tail(eventScope(search)) : undefined);
  const rows = $derived(tail?.started ? tail.rows : results.rows);
  const automaticColumns = $derived(defaultColumns(results.rows.length ? results.rows : rows));
  const columns = $derived(allColumns(url.columns ?? automaticColumns));
  const covered = $derived(url.event !== '' && (overlay.current || url.maximised));
  /** The text in the editor, which follows the URL until it is edited. */
  let draft = $derived(q);

  $effect(() => {
    // The bars of the histogram depend on the time zone.
    void [search, preferences.timeZone];
    untrack(() => results.run({ q, from, to, class: eventClass, archive }));
  });
  $effect(() => {
    const succeeded = results.search;
    if (succeeded) untrack(() => addToHistory(succeeded));
  });
  busyWhile(() => results.running || results.loadingPage);
  onDestroy(() => results.cancel());

  // A hidden tab costs the node nothing, and catches up when it is shown again.
  $effect(() => (visibility === 'hidden' ? undefined : tail?.connect()));
  $effect(() => {
    if (!tail?.following || visibility === 'hidden' || results.running) return;
    void results.countError;
    // Slow counts are repeated less often, so that an open page never keeps the node busy.
    const timer = setTimeout(
      () => results.recount(),
      Math.max(RECOUNT_MS, 40 * (results.hits?.stats?.elapsed_ms ?? 0)),
    );
    return () => clearTimeout(timer);
  });

  /** Runs the text in the editor with these changes. The same search again adds no history entry. */
  async function run(params: Params = {}) {
    const before = search;
    // A maximised event would hide the new results.
    const changes = { q: draft, ...(url.maximised && CLOSED_EVENT), ...params };
    draft = changes.q;
    const differs = ([name, value]: [string, unknown]) => (paramsOf(page.url).get(name) ?? '') !== String(value ?? '');
    if (Object.entries(changes).some(differs)) await setParams(changes);
    if (search === before) reruns += 1;
  }

  const setRange = (range: TimeRange) =>
    run({ ...range, live: live && range.to === 'now' ? true : null, archive: null });
  const toggleLive = () =>
    run(live ? { live: null } : { live: true, event: null, ...(to === 'now' ? {} : { from: '-15m', to: 'now' }) });

  const actions: FieldActions = {
    get columns() {
      return columns;
    },
    toggleColumn(field) {
      void setParams({ ...columnParams(shortColumns(toggled(columns, field))), view: null });
    },
    moveColumn(field, position) {
      const others = columns.filter((name) => name !== field);
      void setParams(columnParams(shortColumns(others.toSpliced(position, 0, field))));
    },
    toggleValue(field, value) {
      draft = toggleValue(draft, field, value);
      void run({ event: null });
    },
    filter(field, value, exclude) {
      draft = addCondition(draft, equals(field, value), exclude);
      void run(exclude || covered ? { event: null } : {});
    },
  };

  async function closeEvent() {
    if (!url.event) return;
    await setParams(CLOSED_EVENT);
    await list?.focusCursor();
  }

  function excludeFocused() {
    document.activeElement
      ?.closest('li, dd')
      ?.querySelector<HTMLElement>(':scope > [data-exclude], :scope > span > [data-exclude]')
      ?.click();
  }

  keepOnSignIn(() => ({ q: draft }));
  shortcuts('Results', [
    { keys: 'f', label: 'Start or stop the live tail', run: toggleLive },
    { keys: 'w', label: 'Wrap lines', run: () => (preferences.wrapLines = !preferences.wrapLines) },
    { keys: 'x', label: 'Exclude the focused value', run: excludeFocused },
    {
      keys: 'Escape',
      label: 'Close the event, or cancel the query',
      run: () => (url.event ? closeEvent() : results.running && results.cancel()),
    },
  ]);

  // The first rows do not wait for the panel's code. It is fetched at the first sign of a user, before a row is opened.
  let isUsed = $state(false);
  const needsPanel = $derived(isUsed || Boolean(url.event));
  const panel = resource(async () => (needsPanel ? import('#lib/search/EventPanel.svelte') : undefined));
  const EventPanel = $derived(panel.data?.default);
</script>

<svelte:document
  onpointermove={() => (isUsed = true)}
  onkeydown={() => (isUsed = true)}
  bind:visibilityState={visibility}
/>

<Page title={q ? `${q.slice(0, 60)} · Search` : 'Search'} full>
  <div class={{ brief: !toolsOpen }} inert={covered && overlay.current}>
    <QueryBar
      bind:draft
      bind:toolsOpen
      {url}
      running={results.running}
      onrun={run}
      onrange={setRange}
      oncancel={() => results.cancel()}
    />
  </div>
  <div
    class={['work', { 'with-event': url.event, brief: !toolsOpen }]}
    style:--chosen-width={preferences.eventPaneWidth ? `${preferences.eventPaneWidth}px` : undefined}
  >
    <div class="main" inert={covered}>
      <div class="overview">
        <Summary {results} {url} {columns} />
        <Timeline {results} {url} onrange={setRange} />
      </div>
      <ResultPane
        bind:list
        {results}
        {tail}
        {url}
        {actions}
        onrun={() => run()}
        onlive={toggleLive}
        onrange={setRange}
      />
    </div>
    <div class="sidebar" data-optional inert={covered}>
      <button class="button ghost" type="button" aria-expanded={fieldsOpen} onclick={() => (fieldsOpen = !fieldsOpen)}>
        <Icon name="filter" />Fields<Icon name={fieldsOpen ? 'up' : 'down'} />
      </button>
      <section aria-label="Fields" class={{ open: fieldsOpen }}><FieldList query={q} {results} {actions} /></section>
    </div>
    {#if url.event && EventPanel}
      {const listed = $derived(rows.find((row) => eventId(row) === url.event))}
      <EventPanel {url} {listed} {actions} onstep={listed && list?.step} onclose={closeEvent} />
    {:else if url.event}
      <div aria-busy={panel.loading}><ErrorMessage error={panel.error} retry={() => location.reload()} /></div>
    {/if}
  </div>
</Page>

<style>
  .work {
    --sidebar: 248px;
    --panel: 432px;
    position: relative;
    display: grid;
    flex: 1;
    grid-template: 'overview' auto 'sidebar' auto 'list' 1fr / minmax(0, 1fr);
    min-height: 0;
    background: var(--surface);
  }
  .main {
    display: contents;
  }
  .overview {
    grid-area: overview;
  }
  .sidebar {
    position: relative;
    grid-area: sidebar;
    padding-inline: var(--s3) var(--s2);
    border-bottom: 1px solid var(--line);
    background: var(--ground);
  }
  @media (max-width: 699px) {
    div.brief :global([data-optional]) {
      display: none;
    }
  }
  @media (max-width: 899px) {
    section:not(.open) {
      display: none;
    }
  }
  @media (min-width: 900px) {
    .work {
      grid-template:
        'sidebar overview event' auto 'sidebar list event' minmax(0, 1fr) / var(--sidebar) minmax(0, 1fr)
        0;
    }
    .sidebar {
      overflow-y: auto;
      border-bottom: 0;
      border-inline-end: 1px solid var(--line);
    }
    .sidebar > button {
      display: none;
    }
  }
  @media (min-width: 1280px) {
    .with-event {
      grid-template-columns: var(--sidebar) minmax(0, 1fr) min(
          var(--chosen-width, var(--panel)),
          100% - var(--sidebar) - 360px
        );
    }
  }
  @media (min-width: 1800px) {
    .work {
      --sidebar: 288px;
      --panel: 560px;
    }
  }
</style>
