<!-- How many of this node's events would survive the loss of its disk. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber, plural } from '#lib/format.ts';
  import { Card, Loaded, Notice, Status, Time } from '#lib/ui/index.ts';
  import Meter from './Meter.svelte';
  import { readable } from './text';

  const PLACES = [
    ['members', 'On another node'],
    ['backup', 'In the latest backup'],
    ['archive', 'In the archive'],
  ] as const;

  const redundancy = resource((signal) => api.get<Api.Redundancy>('/v1/redundancy', { signal }), { everyMs: 10_000 });
</script>

<Card title="Redundancy">
  <Loaded resource={redundancy}>
    {#snippet children(copies)}
      {#if copies.events === 0}
        <p>This node holds no events yet.</p>
      {:else if copies.only_here > 0}
        <Status tone="warn">{plural(copies.only_here, 'event')} only on this node</Status>
      {:else if copies.damaged === 0}
        <Status tone="good">Every event has a second copy</Status>
      {/if}
      {#if copies.damaged > 0}
        <Status tone="bad">{plural(copies.damaged, 'event')} only in damaged archive objects</Status>
      {/if}
      <dl>
        {#each PLACES as [place, label] (place)}
          <dt>{label}</dt>
          <dd><Meter value={copies[place]} max={copies.events} /></dd>
          <dd class="num">{formatNumber(copies[place])}</dd>
        {/each}
      </dl>
      <p class="note">
        Of {plural(copies.events, 'event')} on this node.
        {#if copies.backup_made}Latest backup: <Time value={copies.backup_made} format="ago" />.
        {:else}No backup yet: run <code>vigil backup</code>.{/if}
      </p>
      {#if copies.backup_problem}<Notice tone="warn">Backup: {readable(copies.backup_problem)}</Notice>{/if}
      {#if copies.archive_problem}<Notice tone="warn">Archive: {readable(copies.archive_problem)}</Notice>{/if}
    {/snippet}
  </Loaded>
</Card>

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(48px, 1fr) auto;
    align-items: center;
    gap: var(--s2) var(--s3);
  }
</style>
