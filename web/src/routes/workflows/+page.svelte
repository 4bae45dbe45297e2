<!-- The workflows, and their editor with a dry run. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { WorkflowList } from '#lib/api/types.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import RoutingDocuments from '#lib/paging/RoutingDocuments.svelte';
  import { readable } from '#lib/sites/text.ts';
  import { Card, Notice, Page, Text } from '#lib/ui/index.ts';
  import DryRun from '#lib/workflows/DryRun.svelte';
  import RunList from '#lib/workflows/RunList.svelte';

  const openId = $derived(page.url.searchParams.get('id') ?? undefined);
  const active = resource((signal) => api.get<WorkflowList>('/v1/workflows', { signal }), {
    live: ['documents'],
    everyMs: 15_000,
  });
  const troubled = $derived(
    active.data?.workflows.filter(({ id, problems }) => problems.length && id === (openId ?? id)) ?? [],
  );
</script>

<Page title="Workflows">
  {#each troubled as { id, name, problems } (id)}
    <Notice tone="warn"><strong><Text text={name} />:</strong> <Text text={readable(problems.join('; '))} /></Notice>
    {#if !openId}<Remedy problem={problems.join('\n')} ondone={active.reload} />{/if}
  {/each}
  <RoutingDocuments noun="workflow" summary="Title">
    {#snippet intro()}
      A workflow runs once for each incident that meets its conditions, or on a schedule. It can notify, open a ticket,
      call a webhook, search, ask a person and request an action.
    {/snippet}
    {#snippet below(text)}
      <DryRun {text} />
      {#if openId}<Card title="Runs"><RunList workflow={openId} /></Card>{/if}
    {/snippet}
  </RoutingDocuments>
</Page>
