<!-- Disk use and the warnings of the node that serves this page. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatBytes, formatDuration, formatNumber } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Loaded, Notice } from '#lib/ui/index.ts';
  import Meter from './Meter.svelte';
  import { readable } from './text';

  const status = resource((signal) => api.get<Api.Status>('/v1/status', { signal }), { everyMs: 10_000 });
</script>

<Card title="Storage on {session.node}">
  <Loaded resource={status}>
    {#snippet children({ storage, index, warnings, uptime_s })}
      {#each warnings as warning, position (position)}<Notice tone="warn">{readable(warning)}</Notice>{/each}
      <p>
        <strong>{formatBytes(storage.disk_bytes)}</strong>
        {storage.max_disk === null ? 'on disk, no limit set' : `of ${formatBytes(storage.max_disk)} used`}
      </p>
      {#if storage.max_disk !== null}<Meter value={storage.disk_bytes} max={storage.max_disk} />{/if}
      <dl class="kv">
        <div>
          <dt>Events</dt>
          <dd>{formatNumber(storage.events)}</dd>
        </div>
        <div>
          <dt>Index backlog</dt>
          <dd>{formatBytes(index.lag_bytes)}</dd>
        </div>
        <div>
          <dt>Encryption</dt>
          <dd>{storage.encryption}</dd>
        </div>
        <div>
          <dt>Uptime</dt>
          <dd>{formatDuration(uptime_s * 1000)}</dd>
        </div>
      </dl>
    {/snippet}
  </Loaded>
</Card>
