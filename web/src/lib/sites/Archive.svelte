<!-- The state of the archive that old events move to. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import FileChangeButton from '#lib/fleet/FileChangeButton.svelte';
  import { formatBytes, formatNumber, plural } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Loaded, Notice } from '#lib/ui/index.ts';
  import { readable } from './text';

  const LINES = 'archive:\n  to: file:///mnt/archive';

  const archive = resource((signal) => api.get<Api.Archive>('/v1/archive', { signal }), { everyMs: 30_000 });
</script>

<Card title="Archive">
  <Loaded resource={archive}>
    {#snippet children({ to, problem, objects, bytes, events, damaged })}
      {#if problem}<Notice tone="bad">{readable(problem)}</Notice>{/if}
      {#if damaged > 0}
        <Notice tone="bad">
          {plural(damaged, 'damaged object')}. Run <code>vigil archive verify</code> for details.
        </Notice>
      {/if}
      {#if !to}
        <p>This node has no archive. With one, it moves old events to a directory or an S3 bucket.</p>
        {#if session.can('admin')}
          <FileChangeButton label="Set up an archive" lines={LINES} setting="archive.to">
            <p>Replace the path with your directory, or with an address such as <code>s3://bucket/vigil</code>.</p>
          </FileChangeButton>
        {/if}
      {/if}
      {#if to || objects > 0}
        <dl class="kv">
          {#if to}<div>
              <dt>Location</dt>
              <dd class="mono">{to}</dd>
            </div>{/if}
          <div>
            <dt>Events</dt>
            <dd>{formatNumber(events)}</dd>
          </div>
          <div>
            <dt>Size</dt>
            <dd>{formatBytes(bytes)} in {plural(objects, 'object')}</dd>
          </div>
        </dl>
      {/if}
    {/snippet}
  </Loaded>
</Card>
