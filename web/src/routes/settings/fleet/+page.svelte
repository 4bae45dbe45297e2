<!-- Settings: sources, scrubbing and retention for groups of nodes, with their trials and rollouts. -->
<script lang="ts">
  import { page } from '$app/state';
  import { rolloutAppearance, watchFleet } from '#lib/fleet/fleet.ts';
  import Preview from '#lib/fleet/Preview.svelte';
  import RetentionDryRun from '#lib/fleet/RetentionDryRun.svelte';
  import Rollout from '#lib/fleet/Rollout.svelte';
  import { fleetTemplate } from '#lib/fleet/templates.ts';
  import RoutingDocuments from '#lib/paging/RoutingDocuments.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Page, Status } from '#lib/ui/index.ts';

  const fleet = watchFleet();
  const nodes = $derived(fleet.data?.nodes ?? []);
  const openId = $derived(page.url.searchParams.get('id') ?? '');
  const rolloutOf = (id: string) => fleet.data?.rollouts.find((rollout) => rollout.id === id);
</script>

<Page title="Fleet settings">
  <ErrorMessage error={fleet.error} retry={fleet.reload} />
  <RoutingDocuments
    noun="fleet setting"
    summary="Title"
    testLabel="Rollout"
    opensSaved
    initial={fleetTemplate(session.node, page.url.searchParams.get('template'))}
  >
    {#snippet intro()}
      A fleet setting gives sources, scrape targets, scrubbing and retention to a group of nodes. One node tries each
      new version first, and a version that fails there is rolled back. A node's own <code>vigil.yaml</code> overrides it.
    {/snippet}
    {#snippet test({ id })}
      {const rollout = $derived(rolloutOf(id))}
      {#if rollout}
        {const { tone, label } = $derived(rolloutAppearance(rollout.state))}
        <Status {tone}>{label}</Status>
      {:else}–{/if}
    {/snippet}
    {#snippet above()}
      {const rollout = $derived(rolloutOf(openId))}
      {#if rollout}<Rollout {rollout} {nodes} onchange={fleet.reload} />{/if}
    {/snippet}
    {#snippet below(text)}
      {#if session.can('admin')}
        <Preview {text} />
        <RetentionDryRun id={openId || 'new'} {text} sites={nodes.map(({ name }) => name)} />
      {/if}
    {/snippet}
  </RoutingDocuments>
</Page>
