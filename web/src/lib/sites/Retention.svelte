<!-- Retention rules per event class: what is stored, what expires next and what protects it. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import FleetButton from '#lib/forms/FleetButton.svelte';
  import { Card, Loaded, Notice } from '#lib/ui/index.ts';
  import RetentionTable from './RetentionTable.svelte';
  import { formatAge, readable } from './text';

  // The node reads block headers for this, so it is not polled.
  const retention = resource((signal) => api.get<Api.Retention>('/v1/privacy/retention', { signal }));
</script>

<Card title="Retention" flush>
  {#snippet actions()}
    <button class="button" type="button" onclick={() => retention.reload()}>Refresh</button>
    <FleetButton task="retention" onclose={retention.reload} />
  {/snippet}
  <Loaded resource={retention}>
    {#snippet children({ classes, keep, free_disk, made_room, problem })}
      <RetentionTable {classes} />
      <div class="stack notes">
        {#if problem}<Notice tone="warn">{readable(problem)}</Notice>{/if}
        {#if made_room}<Notice tone="warn">{readable(made_room)}</Notice>{/if}
        {#each keep as rule, index (index)}
          <p>Rule <strong>{rule.name}</strong> keeps <code>{rule.filter}</code> for {formatAge(rule.age_s)}.</p>
        {/each}
        {#if free_disk}<p>The oldest events are deleted early while less than {free_disk} of the disk is free.</p>{/if}
        <p class="note">Sizes are before compression. Control records describe the cluster and never expire.</p>
      </div>
    {/snippet}
  </Loaded>
</Card>

<style>
  .notes {
    padding: var(--s3) var(--s4);
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
</style>
