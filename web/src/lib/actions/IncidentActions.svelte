<!-- The actions of one incident. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { Incident } from '#lib/incidents/api.ts';
  import { Card, Loaded } from '#lib/ui/index.ts';
  import ActionList from './ActionList.svelte';
  import { listActions } from './api';

  let { incident }: { incident: Incident } = $props();

  // As text, so that a reload of the incident does not count as a change.
  const ids = $derived([incident.id, ...incident.aliases].join(' '));
  const listed = resource((signal) => listActions({ incident: ids.split(' ') }, signal), { live: ['incidents'] });
</script>

<Card title="Actions">
  <Loaded resource={listed}>
    {#snippet children({ actions, more })}
      <ActionList label="Actions" items={actions} onchange={listed.reload} />
      {#if more}<p class="note">These are the newest {actions.length}.</p>{/if}
    {/snippet}
  </Loaded>
</Card>
