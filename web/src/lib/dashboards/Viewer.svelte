<!-- A dashboard for reading: toolbar, panels and the completeness of their answers. -->
<script lang="ts">
  import { untrack, type Snippet } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import { page } from '$app/state';
  import { setParams } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { describeRange } from '#lib/time-range.ts';
  import NoMetrics from '#lib/metrics/NoMetrics.svelte';
  import Completeness from '#lib/search/Completeness.svelte';
  import type { Envelope } from '#lib/search/query.ts';
  import { Card, Empty, Icon, Page, Text } from '#lib/ui/index.ts';
  import { setBoard } from './board';
  import { worstOf } from './completeness';
  import { watchIncidents } from './incidents';
  import PanelGrid from './PanelGrid.svelte';
  import PanelView from './PanelView.svelte';
  import type { Dashboard, Panel } from './schema';
  import Toolbar from './Toolbar.svelte';
  import { createView } from './view.svelte';
  import WallDialog from './WallDialog.svelte';

  interface Props {
    dashboard: Dashboard;
    /** A wall display has no controls and always refreshes. */
    isWall?: boolean;
    actions: Snippet;
    children?: Snippet;
  }
  let { dashboard, isWall = false, actions: ownActions, children }: Props = $props();

  const view = createView(() => (isWall ? { refresh: '30s', ...dashboard } : dashboard));
  const mayReadIncidents = $derived(isWall || session.can('readIncidents'));
  const marksIncidents = $derived(mayReadIncidents && page.url.searchParams.get('incidents') !== 'off');
  const incidents = watchIncidents(() => (marksIncidents ? view.context : undefined));
  setBoard({
    get isWall() {
      return isWall;
    },
    get incidents() {
      return incidents.data?.incidents ?? [];
    },
  });
  let isSharing = $state(false);
  const answers = new SvelteMap<Panel, Envelope>();

  /** Every panel would be empty, as on the dashboard of hosts before the first exporter reports. */
  /** Whether a panel has nothing to show until a series provides the value of a variable. */
  function needsMetrics(panel: Panel): boolean {
    if (!('query' in panel)) return panel.class !== 'loki';
    return dashboard.variables.some(
      ({ name, label, required }) => label && required && panel.query.includes(`$${name}`),
    );
  }
  const lacksMetrics = $derived(view.lacksValues && dashboard.panels.every(needsMetrics));

  const overall = $derived(worstOf([...answers.values()]));
</script>

<Page title={dashboard.title} kind={isWall ? 'Wall display' : undefined}>
  {#snippet actions()}
    {#if !isWall}<button class="button" type="button" onclick={() => (isSharing = true)}>Wall display</button>{/if}
    {@render ownActions()}
  {/snippet}
  {#snippet status()}
    {#if isWall}
      {const chosen = $derived(
        view.context?.bindings.filter(({ hidden }) => !hidden).flatMap(({ values }) => values) ?? [],
      )}
      <span class="muted"><Text text={[describeRange(view.range), ...chosen].join(' · ')} /></span>
    {/if}
    {#if answers.size > 0}<Completeness answer={overall} />{/if}
  {/snippet}
  {#if dashboard.description && !isWall}<p class="prose muted"><Text text={dashboard.description} /></p>{/if}
  {@render children?.()}
  {#if !isWall}<Toolbar {view} panels={dashboard.panels}>
      {#if mayReadIncidents}
        <button
          class="button"
          type="button"
          title="Mark incidents in charts"
          aria-label="Mark incidents in charts"
          aria-pressed={marksIncidents}
          onclick={() => setParams({ incidents: marksIncidents ? 'off' : null })}
        >
          <Icon name="flag" />
        </button>
      {/if}
    </Toolbar>{/if}
  {#if incidents.error}<p class="note">Incidents cannot be loaded, so the charts do not mark them.</p>
  {:else if incidents.data?.more}<p class="note">There are too many incidents to mark them all.</p>{/if}
  {#if dashboard.panels.length === 0}
    <Empty title="No panels yet">An operator or administrator can add some with Edit.</Empty>
  {:else if lacksMetrics}
    <Card flush><NoMetrics title="No {view.context?.bindings[0].name} has metrics in this time range" /></Card>
  {:else if view.context}
    {const context = $derived(view.context)}
    <PanelGrid panels={dashboard.panels} {context}>
      {#snippet children(panel)}
        <PanelView
          {panel}
          {context}
          onanswer={(answer) => untrack(() => (answer ? answers.set(panel, answer) : answers.delete(panel)))}
        />
      {/snippet}
    </PanelGrid>
  {:else if view.isValid}
    <p class="muted" aria-busy="true">Loading…</p>
  {/if}
</Page>
{#if isSharing}<WallDialog {dashboard} onclose={() => (isSharing = false)} />{/if}

<style>
  p {
    margin-bottom: calc(-1 * var(--s2));
    overflow-wrap: anywhere;
  }
</style>
