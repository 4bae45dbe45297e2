<!-- The incident list: filters from the URL, live updates, bulk actions. -->
<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import { afterNavigate } from '$app/navigation';
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { listIncidents, UNRESOLVED, type Incident } from '#lib/incidents/api.ts';
  import BulkActions from '#lib/incidents/BulkActions.svelte';
  import IncidentFilters from '#lib/incidents/IncidentFilters.svelte';
  import IncidentList from '#lib/incidents/IncidentList.svelte';
  import Pager from '#lib/incidents/Pager.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Empty, Icon, Loaded, Notice, Page } from '#lib/ui/index.ts';

  const LIMIT = 500;
  const params = $derived(page.url.searchParams);
  // A string, so that typing in the text filter or turning a page sends no request.
  const nodeFilter = $derived(String(new URLSearchParams([...params].filter(([name]) => !/^(q|page)$/.test(name)))));

  const list = resource(
    (signal) => {
      const filter = new URLSearchParams(nodeFilter);
      const wanted = filter.get('state');
      const state = wanted === 'all' ? [] : (wanted ?? UNRESOLVED);
      const [rule, label] = [filter.getAll('rule'), filter.getAll('label')];
      return listIncidents({ state, severity: filter.get('severity'), rule, label, limit: LIMIT }, signal);
    },
    { live: ['incidents'] },
  );

  const selected = new SvelteSet<string>();
  let paused = $state.raw<Incident[]>();
  afterNavigate(() => (paused = undefined));

  function matchesText(incident: Incident): boolean {
    const text = [...Object.values(incident.labels), incident.assigned, ...incident.taken_by].join(' ').toLowerCase();
    return (params.get('q') ?? '')
      .toLowerCase()
      .split(' ')
      .every((word) => text.includes(word));
  }

  // Sorted by start, not by last change, so that rows stay in place when somebody acts on them.
  const latest = $derived(
    (list.data?.incidents ?? [])
      .filter(matchesText)
      .sort((a, b) => Date.parse(b.from) - Date.parse(a.from) || a.id.localeCompare(b.id)),
  );
  const incidents = $derived(paused ?? latest);
  const unseen = $derived(paused ? latest.filter(({ id }) => !paused?.some((old) => old.id === id)).length : 0);

  function refresh() {
    paused = undefined;
    list.reload();
  }
</script>

<Page title="Incidents">
  {#snippet actions()}
    <button type="button" class="button" onclick={() => (paused = paused ? undefined : latest)}>
      <Icon name={paused ? 'play' : 'pause'} />
      {paused ? `Resume updates (${unseen} new)` : 'Pause updates'}
    </button>
  {/snippet}
  <IncidentFilters />
  <Loaded resource={list}>
    {#snippet children({ more })}
      {#if more}
        <Notice tone="warn">
          Only the {LIMIT} most recently changed incidents are listed and searched. Choose a state or severity to see others.
        </Notice>
      {/if}
      <Card title={plural(incidents.length, 'incident')} flush>
        {#snippet actions()}<BulkActions {incidents} {selected} onchange={refresh} />{/snippet}
        {#if incidents.length}
          <Pager items={incidents}>
            {#snippet children(shown)}
              <IncidentList incidents={shown} selected={session.can('operate') ? selected : undefined} />
            {/snippet}
          </Pager>
        {:else if params.size && String(params) !== 'state=all'}
          <Empty title="No incident matches these filters">
            <a href={href('/incidents', { state: 'all' })}>Show all incidents</a>.
          </Empty>
        {:else}
          <Empty title={params.size ? 'No incidents yet' : 'No unresolved incidents'}>
            An incident appears here when new events match an <a href={href('/rules')}>active rule</a>.
          </Empty>
        {/if}
      </Card>
    {/snippet}
  </Loaded>
</Page>
