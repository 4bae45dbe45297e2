<!-- The ways to get first data into the node, two of them without a terminal, and what has arrived. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import RolloutResult from '#lib/fleet/RolloutResult.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { watchStatus } from '#lib/settings/status.ts';
  import { ErrorMessage, Loaded, Status } from '#lib/ui/index.ts';
  import { collectHostMetrics } from './documents';
  import LatestEvent from './LatestEvent.svelte';
  import type { Arrivals } from './progress';
  import SendEvents from './SendEvents.svelte';

  let { arrivals, onchange }: { arrivals: Arrivals; onchange: () => Promise<void> } = $props();

  const SAMPLE = { level: 'error', service: 'sample', message: 'Hello from the browser' };

  const status = watchStatus();
  let rollout = $state<string>();
  let showsSenders = $state(false);
  const canMonitor = $derived(session.can('admin') && !status.data?.host && !rollout);

  const monitor = action(async () => (rollout = await collectHostMetrics(session.node)));
  const sendSample = action(async () => {
    await api.post('/v1/ingest', [{ ...SAMPLE, host: session.node }]);
    await onchange();
  });
</script>

<Loaded resource={status}>
  {#snippet children(node)}
    {#if session.can('admin')}
      <p>
        {#if canMonitor}The quickest start is to monitor the CPU, memory, disks and network of Vigil's own machine.{/if}
        For log files and syslog, <a href={href('/settings')}>add a source</a>.
      </p>{/if}
    <div class="row">
      {#if canMonitor}
        <button class="button primary" type="button" aria-disabled={monitor.busy} onclick={() => monitor.run()}>
          Monitor this machine
        </button>
      {/if}
      <button class="button" type="button" aria-disabled={sendSample.busy} onclick={() => sendSample.run()}>
        Send a sample event
      </button>
      <button class="button" type="button" aria-expanded={showsSenders} onclick={() => (showsSenders = !showsSenders)}>
        Connect an app or agent
      </button>
    </div>
    <ErrorMessage error={monitor.error ?? sendSample.error} />
    {#if rollout && !node.host}<RolloutResult id={rollout} />{/if}
    <!-- Only hidden, because it holds a token that cannot be shown again. -->
    <div hidden={!showsSenders}><div class="stack"><SendEvents status={node} /></div></div>
    <div class="row" role="status">
      {#if arrivals.hasMetrics}
        <Status tone="good">Metrics received</Status>
      {:else if node.host}
        <Status icon="clock">Waiting for the first metrics of this machine…</Status>
      {/if}
      {#if arrivals.hasTraces}<Status tone="good">Traces received</Status>{/if}
    </div>
  {/snippet}
</Loaded>
{#if arrivals.latestEvent || showsSenders}<LatestEvent event={arrivals.latestEvent} />{/if}
