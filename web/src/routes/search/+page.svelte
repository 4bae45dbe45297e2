<!-- The search page. Its state is the URL: controls change the URL, and a change of the URL runs the search. -->
<script lang="ts">
  import { onDestroy, untrack } from 'svelte';
  import { MediaQuery } from 'svelte/reactivity';
  import { page } from '$app/state';
  import { keepOnSignIn, setParams, type Params } from '$lib/nav';
  import type EventList from '$lib/search/EventList.svelte';
  import EventPanel from '$lib/search/EventPanel.svelte';
  import FieldList from '$lib/search/FieldList.svelte';
  import QueryBar from '$lib/search/QueryBar.svelte';
  import ResultPane from '$lib/search/ResultPane.svelte';
  import { eventScope, Results } from '$lib/search/results.svelte';
  import { defaultColumns } from '$lib/search/common';
  import { eventId, type FieldActions } from '$lib/search/row';
  import Summary from '$lib/search/Summary.svelte';
  import { Tail } from '$lib/search/tail.svelte';
  import Timeline from '$lib/search/Timeline.svelte';
  import { columnParams, readUrl } from '$lib/search/url';
  import { addCondition, equals } from '$lib/search/vql';
  import { shortcuts } from '$lib/shortcuts.svelte';
  import type { TimeRange } from '$lib/time-range';
  import { Icon, Page } from '$lib/ui';

  const RECOUNT_MS = 5000;
  const results = new Results();
  /** The event panel lies over the page, which then must not take the focus. */
  const overlay = new MediaQuery('max-width: 1279px');
  let list = $state<EventList>();
  let visibility = $state<DocumentVisibilityState>();
  let fieldsOpen = $state(false);
  let reruns = $state(0);

  const url = $derived(readUrl(page.url));
  // Each is derived separately, so that opening an event or choosing columns does not run the search again.
  const { q, from, to, class: eventClass, archive, live } = $derived(url);
  const search = $derived({ q, from, to, class: eventClass, archive, live, reruns });
  const tail = $derived(live ? new Tail(eventScope(search)) : undefined);
  const rows = $derived(tail?.started ? tail.rows : results.rows);
  const automaticColumns = $derived(defaultColumns(results.rows.length ? results.rows : rows));
  /** The text in the editor, which follows the URL until it is edited. */
  let draft = $derived(q);

  $effect(() => {
    void search;
    untrack(() => results.run({ q, from, to, class: eventClass, archive }));
  });
  onDestroy(() => results.cancel());

  // A hidden tab gives its connection back: browsers allow only six per node.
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
    const changes = { q: draft, ...params };
    const differs = ([name, value]: [string, unknown]) =>
      (page.url.searchParams.get(name) ?? '') !== String(value ?? '');
    if (Object.entries(changes).some(differs)) await setParams(changes);
    if (search === before) reruns += 1;
  }

  const setRange = (range: TimeRange) =>
    run({ ...range, live: live && range.to === 'now' ? true : null, archive: null });
  const toggleLive = () =>
    run(live ? { live: null } : { live: true, event: null, ...(to === 'now' ? {} : { from: '-15m', to: 'now' }) });

  const actions: FieldActions = {
    get columns() {
      return url.columns ?? automaticColumns;
    },
    toggleColumn(field) {
      const others = actions.columns.filter((name) => name !== field);
      void setParams({
        ...columnParams(others.length < actions.columns.length ? others : [...others, field]),
        view: null,
      });
    },
    filter(field, value, exclude) {
      draft = addCondition(draft, equals(field, value), exclude);
      void run(exclude || overlay.current ? { event: null } : {});
    },
  };

  async function closeEvent() {
    if (!url.event) return;
    await setParams({ event: null, tab: null, around: null, sources: null });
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
    { keys: 'x', label: 'Exclude the focused value', run: excludeFocused },
    {
      keys: 'Escape',
      label: 'Close the event, or cancel the query',
      run: () => (url.event ? closeEvent() : results.running && results.cancel()),
    },
  ]);
</script>

<svelte:document bind:visibilityState={visibility} />

<Page title={q ? `${q.slice(0, 60)} · Search` : 'Search'} full>
  {@const covered = overlay.current && url.event !== ''}
  <div inert={covered}>
    <QueryBar
      bind:draft
      {url}
      running={results.running}
      onrun={run}
      onrange={setRange}
      oncancel={() => results.cancel()}
    />
  </div>
  <div class="work" class:with-event={url.event}>
    <div class="main" inert={covered}>
      <div class="overview">
        <Summary {results} {url} />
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
    <div class="sidebar" inert={covered}>
      <button class="button ghost" type="button" aria-expanded={fieldsOpen} onclick={() => (fieldsOpen = !fieldsOpen)}>
        <Icon name="filter" />Fields<Icon name={fieldsOpen ? 'up' : 'down'} />
      </button>
      <section aria-label="Fields" class:open={fieldsOpen}><FieldList {results} {actions} /></section>
    </div>
    {#if url.event}
      {@const listed = rows.find((row) => eventId(row) === url.event)}
      <EventPanel {url} {listed} {actions} onstep={listed && list?.step} onclose={closeEvent} />
    {/if}
  </div>
</Page>

<style>
  .work {
    --sidebar: 248px;
    --panel: 432px;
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
  @media (max-width: 899px) {
    section:not(.open) {
      display: none;
    }
  }
  @media (min-width: 900px) {
    .work {
      grid-template:
        'sidebar overview overview' auto 'sidebar list event' minmax(0, 1fr) / var(--sidebar) minmax(0, 1fr)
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
      grid-template-columns: var(--sidebar) minmax(0, 1fr) var(--panel);
    }
  }
  @media (min-width: 1800px) {
    .work {
      --sidebar: 288px;
      --panel: 560px;
    }
  }
</style>
