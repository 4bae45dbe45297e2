<!-- Checks stored events against their signatures: the latest result, progress, and any damage. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { formatBytes, formatDuration, formatNumber, plural } from '#lib/format.ts';
  import { Card, ErrorMessage, Loaded, Notice, Status, Time } from '#lib/ui/index.ts';
  import Meter from './Meter.svelte';
  import { readable, shortLog } from './text';

  const PATH = '/v1/audit/verify';
  const DAMAGES_SHOWN = 10;

  const status = resource((signal) => api.get<Api.VerifyStatus>(PATH, { signal }), { everyMs: 2000 });
  const running = $derived(status.data?.verify.state === 'running');

  const toggle = action(async (resume: boolean) => {
    await (running ? api.delete(PATH) : api.post(PATH, { resume }));
    await status.reload();
  });
</script>

<Card title="Verification">
  <Loaded resource={status}>
    {#snippet children({ verify, scrub_every_s, last_whole, open, healed })}
      {const damages = $derived(open.length > 0 ? open : verify.damages)}
      <div role="status">
        {#if open.length > 0}<Status tone="bad">Damage in {plural(open.length, 'place')}</Status>
        {:else if running}<Status tone="neutral">Verifying…</Status>
        {:else if verify.damaged > 0}<Status tone="bad">
            The last run found damage in {plural(verify.damaged, 'place')}
          </Status>
        {:else if verify.state === 'done'}<Status tone="good">{plural(verify.events, 'event')} verified</Status>
        {:else if verify.state === 'stopped'}<Status tone="warn">Stopped before the end</Status>
        {:else if verify.state === 'failed'}<Status tone="bad">Verification failed</Status>
        {:else}<Status tone="neutral">No known damage</Status>{/if}
      </div>
      {#if running || verify.state === 'stopped'}
        <Meter value={verify.done} max={verify.total} />
        <p class="note">{formatNumber(verify.done)} of {plural(verify.total, 'step')} done</p>
      {:else if verify.state === 'done' && verify.finished}
        <p class="note">
          Checked the signatures and hashes of {plural(verify.blocks, 'block')} ({formatBytes(verify.bytes)})
          {#if verify.only}of log {shortLog(verify.only)}{/if}
          <Time value={verify.finished} format="ago" />.
        </p>
      {/if}
      {#if verify.error}<Notice tone="bad">{readable(verify.error)}</Notice>{/if}
      {#if damages.length > 0}
        <Notice tone="bad">
          {#each damages.slice(0, DAMAGES_SHOWN) as { log, seq, part, why }, index (index)}
            <p>Log <code>{shortLog(log)}</code>, block {seq}, {part}: {why}</p>
          {/each}
          <p>Damaged events are fetched again from a node that has them. Otherwise, restore a backup.</p>
        </Notice>
      {/if}
      <p class="note">
        {#if scrub_every_s > 0}A background check covers all data every {formatDuration(scrub_every_s * 1000)}.
        {:else}The background check is turned off (<code>audit.scrub_every</code>).{/if}
        {#if last_whole}Last full check: <Time value={last_whole} format="ago" />.{/if}
        {#if healed > 0}{plural(healed, 'place')} repaired since the node started.{/if}
      </p>
      <div class="row">
        <button class="button" type="button" onclick={() => toggle.run(false)}>
          {running ? 'Stop' : 'Verify now'}
        </button>
        {#if verify.state === 'stopped'}
          <button class="button" type="button" onclick={() => toggle.run(true)}>Resume</button>
        {/if}
      </div>
      <ErrorMessage error={toggle.error} />
    {/snippet}
  </Loaded>
</Card>
