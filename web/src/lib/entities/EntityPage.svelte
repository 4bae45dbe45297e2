<!-- The page of one service or host: its incidents, owner, charts, errors and dependencies. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { listAssets } from '#lib/assets/api.ts';
  import { setBoard } from '#lib/dashboards/board.ts';
  import { worstOf } from '#lib/dashboards/completeness.ts';
  import PanelGrid from '#lib/dashboards/PanelGrid.svelte';
  import PanelView from '#lib/dashboards/PanelView.svelte';
  import type { Panel } from '#lib/dashboards/schema.ts';
  import Toolbar from '#lib/dashboards/Toolbar.svelte';
  import type { Context } from '#lib/dashboards/variables.ts';
  import { createView, delayRefresh } from '#lib/dashboards/view.svelte.ts';
  import { capitalize } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import Completeness from '#lib/search/Completeness.svelte';
  import type { Envelope } from '#lib/search/query.ts';
  import { session } from '#lib/session.svelte.ts';
  import { fetchServiceMap } from '#lib/traces/api.ts';
  import { Card, Empty, ErrorMessage, Loaded, Page } from '#lib/ui/index.ts';
  import { readableData } from './api';
  import DataLinks from './DataLinks.svelte';
  import Dependencies from './Dependencies.svelte';
  import EntityTable from './EntityTable.svelte';
  import ErrorsCard from './ErrorsCard.svelte';
  import IncidentLines from './IncidentLines.svelte';
  import { concerns, fetchCandidates } from './incidents';
  import OwnerCard from './OwnerCard.svelte';
  import { panelsOf } from './panels';
  import { filterOf, loadProfile, otherKind, type Subject } from './profile';

  let { kind, name }: Subject = $props();

  const subject = $derived({ kind, name });
  const view = createView(() => ({
    from: '-1h',
    variables: [],
    panels: readableData().map((data) => ({ class: data })),
  }));
  const profile = resource(async (signal) => view.context && delayRefresh(loadProfile(subject, view.context, signal)));

  // A database sends no spans, but those of its callers name it.
  const map = resource(async (signal) => {
    if (kind !== 'service' || !session.can('readTraces') || !view.context) return undefined;
    return delayRefresh(fetchServiceMap(view.context, signal));
  });
  const isCalled = $derived(map.data?.edges.some(({ server }) => server === name));

  // Assets need the same rights as incidents.
  const readsIncidents = $derived(session.can('readIncidents'));
  const lookup = resource(
    async (signal) => (readsIncidents ? listAssets({ label: `${kind}=${name}` }, signal) : undefined),
    { live: ['documents'] },
  );
  const asset = $derived(lookup.data?.assets.find((each) => each.kind === kind));
  const candidates = resource(
    async (signal) => (readsIncidents && view.context ? fetchCandidates(kind, view.context, signal) : undefined),
    { live: ['incidents'] },
  );
  const incidents = $derived(candidates.data?.incidents.filter((incident) => concerns(subject, incident, asset)) ?? []);
  setBoard({
    isWall: false,
    get incidents() {
      return incidents;
    },
  });

  // As text, so that a refresh which finds the same data keeps the charts on the page.
  const panelsJson = $derived(JSON.stringify(profile.data ? panelsOf(profile.data) : { leading: [], further: [] }));
  const { leading, further }: ReturnType<typeof panelsOf> = $derived(JSON.parse(panelsJson));
  const panelAnswers = new SvelteMap<Panel, Envelope>();
  const answers = $derived([...(profile.data?.answers ?? []), ...panelAnswers.values()]);
</script>

{#snippet grid(panels: Panel[], context: Context)}
  {#if panels.length > 0}
    <PanelGrid {panels} {context}>
      {#snippet children(panel)}
        <PanelView
          {panel}
          {context}
          onanswer={(answer) => untrack(() => (answer ? panelAnswers.set(panel, answer) : panelAnswers.delete(panel)))}
        />
      {/snippet}
    </PanelGrid>
  {/if}
{/snippet}

<Page title={name} kind={capitalize(kind)}>
  {#snippet status()}
    <span class="badge">{capitalize(kind)}</span>
    {#if answers.length > 0}<Completeness answer={worstOf(answers)} />{/if}
  {/snippet}
  {#snippet actions()}
    <Toolbar {view} panels={[]}>
      {#if profile.data}<DataLinks profile={profile.data} range={view.range} />{/if}
    </Toolbar>
  {/snippet}
  {#if readsIncidents}
    <div class="cards">
      <Card title="Incidents">
        <Loaded resource={candidates}>
          <IncidentLines {incidents} isPartial={candidates.data?.isPartial} />
        </Loaded>
      </Card>
      <OwnerCard {subject} {asset} {lookup} />
    </div>
  {/if}
  <Loaded resource={profile}>
    {#if profile.data && view.context}
      {const { hasLogs, related } = $derived(profile.data)}
      {#if leading.length === 0 && related.length === 0 && !isCalled}
        <Card flush>
          <Empty title="No data from this {kind} in this time range">
            Choose a longer one, or <a href={href(`/${kind}s`, { ...view.range })}>see all {kind}s</a>.
          </Empty>
        </Card>
      {/if}
      {@render grid(leading, view.context)}
      {#if hasLogs}<ErrorsCard filter={filterOf(subject)} period={view.context} />{/if}
      <ErrorMessage error={map.error} retry={map.reload} />
      {#if map.data}<Dependencies {name} map={map.data} range={view.range} />{/if}
      {#if related.length > 0}
        <Card title={kind === 'host' ? 'Services on this host' : 'Runs on'} flush>
          <EntityTable
            kind={otherKind(kind)}
            entities={related}
            range={view.range}
            within={filterOf(subject)}
            rowsAtFirst={10}
          />
        </Card>
      {/if}
      {@render grid(further, view.context)}
    {/if}
  </Loaded>
</Page>

<style>
  .cards {
    align-items: stretch;
  }
</style>
