<!-- A dashboard for reading: toolbar, panels and the completeness of their answers. -->
<script lang="ts">
  import { untrack, type Snippet } from 'svelte';
  import { SvelteMap } from 'svelte/reactivity';
  import NoMetrics from '$lib/metrics/NoMetrics.svelte';
  import Completeness from '$lib/search/Completeness.svelte';
  import type { Envelope } from '$lib/search/query';
  import { Card, Empty, Page } from '$lib/ui';
  import PanelGrid from './PanelGrid.svelte';
  import PanelView from './PanelView.svelte';
  import type { Dashboard, Panel } from './schema';
  import Toolbar from './Toolbar.svelte';
  import { createView } from './view.svelte';

  let { dashboard, actions, children }: { dashboard: Dashboard; actions: Snippet; children?: Snippet } = $props();

  const view = createView(() => dashboard);
  const answers = new SvelteMap<Panel, Envelope>();

  /** Every panel would be empty, as on the dashboard of hosts before the first exporter reports. */
  const lacksMetrics = $derived(view.lacksFirstValue && dashboard.panels.every((panel) => panel.class === 'metrics'));

  /** A dashboard is as complete, and as recent, as its worst panel. */
  const overall = $derived.by((): Envelope => {
    const all = [...answers.values()];
    return {
      complete: all.every(({ complete }) => complete),
      missing: [...new Map(all.flatMap(({ missing }) => missing).map((site) => [site.node, site])).values()],
      problems: [
        ...new Set(all.flatMap(({ partial_reason, problems }) => [partial_reason ?? [], problems ?? []].flat())),
      ],
      answeredAt: Math.min(...all.map(({ answeredAt }) => answeredAt)),
    };
  });
</script>

<Page title={dashboard.title} {actions}>
  {#snippet status()}
    {#if answers.size > 0}<Completeness answer={overall} />{/if}
  {/snippet}
  {#if dashboard.description}<p class="prose muted">{dashboard.description}</p>{/if}
  {@render children?.()}
  <Toolbar {view} panels={dashboard.panels} />
  {#if dashboard.panels.length === 0}
    <Empty title="No panels yet">An operator or administrator can add some with Edit.</Empty>
  {:else if lacksMetrics}
    <Card flush><NoMetrics title="No {view.context?.bindings[0].name} has metrics in this time range" /></Card>
  {:else if view.context}
    {@const context = view.context}
    <PanelGrid panels={dashboard.panels}>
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

<style>
  p {
    margin-bottom: calc(-1 * var(--s2));
    overflow-wrap: anywhere;
  }
</style>
