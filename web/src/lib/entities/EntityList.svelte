<!-- The page that lists all services or all hosts. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { worstOf } from '#lib/dashboards/completeness.ts';
  import Toolbar from '#lib/dashboards/Toolbar.svelte';
  import { createView, delayRefresh } from '#lib/dashboards/view.svelte.ts';
  import { capitalize, plural } from '#lib/format.ts';
  import FilterBar from '#lib/incidents/FilterBar.svelte';
  import FilterField from '#lib/incidents/FilterField.svelte';
  import { href } from '#lib/nav.ts';
  import Completeness from '#lib/search/Completeness.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Empty, Loaded, Page } from '#lib/ui/index.ts';
  import { listEntities } from './api';
  import EntityTable from './EntityTable.svelte';
  import type { EntityKind } from './paths';

  let { kind }: { kind: EntityKind } = $props();

  const view = createView(() => ({ from: '-1h', variables: [] }));
  const list = resource(async (signal) => view.context && delayRefresh(listEntities(kind, view.context, signal)));
  const wanted = $derived((page.url.searchParams.get('q') ?? '').trim().toLowerCase());
  const entities = $derived(list.data?.items.filter(({ name }) => name.toLowerCase().includes(wanted)) ?? []);
</script>

<Page title="{capitalize(kind)}s">
  {#snippet status()}
    {#if list.data?.answers.length}<Completeness answer={worstOf(list.data.answers)} />{/if}
  {/snippet}
  {#snippet actions()}<Toolbar {view} panels={[]} />{/snippet}
  <FilterBar><FilterField name="q" label="Filter" placeholder="Part of a name" /></FilterBar>
  <Loaded resource={list}>
    <Card title={plural(entities.length, kind)} flush>
      {#if entities.length > 0}
        <EntityTable {kind} {entities} range={view.range} rowsAtFirst={100} />
      {:else if wanted}
        <Empty title="No {kind} has such a name">Change the filter, or choose a longer time range.</Empty>
      {:else}
        <Empty title="No {kind}s in this time range">
          A {kind} appears here as soon as a log line, a span or a metric names it.
          {#if session.can('operateAll')}<a class="button primary" href={href('/start')}>Send data</a>{/if}
        </Empty>
      {/if}
    </Card>
  </Loaded>
</Page>
