<!-- One check: its history, what each site sees, its response times and its outages. -->
<script lang="ts">
  import type { CheckStatus } from '#lib/api/types.ts';
  import { changeFor } from '#lib/fleet/file-changes.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import { formatDuration, plural } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, Empty, Notice, Table, Text, Time } from '#lib/ui/index.ts';
  import { formatUptime, STATES } from './api';
  import CheckState from './CheckState.svelte';
  import HeartbeatUrl from './HeartbeatUrl.svelte';
  import HistoryBars from './HistoryBars.svelte';
  import ResponseChart from './ResponseChart.svelte';

  let { check, from, to }: { check: CheckStatus; from: string; to: string } = $props();

  const HOUR_MS = 3_600_000;
  // Plain values, so that a refresh of the check does not reload the chart.
  const id = $derived(check.id);
  const isHeartbeat = $derived(check.type === 'heartbeat');
  const isNew = $derived(check.history.slice(0, -2).every((share) => share === null));
  const windowMs = $derived(Date.parse(to) - Date.parse(from));
  const spanMs = $derived(isNew ? Math.max(HOUR_MS, windowMs / 24) : windowMs);
  const refusing = $derived(check.sites.filter(({ reason }) => changeFor(reason ?? '')));
</script>

{#if check.reason}<Notice tone={STATES[check.state]?.tone}><Text text={readable(check.reason)} /></Notice>{/if}
<Remedy problem={refusing[0]?.reason ?? check.reason} nodes={refusing.map(({ site }) => site)} />
<Card title="Uptime: {formatUptime(check.availability)}">
  <p>
    <span class="badge">{check.type}</span> <code>{check.target}</code>
    {#if check.last_call}<span class="muted">Last call: <Time value={check.last_call} format="ago" /></span>{/if}
  </p>
  <HistoryBars history={check.history} {from} {to} tall />
  <p class="row note ends"><Time value={from} /><span>Now</span></p>
</Card>
{#if isHeartbeat && session.can('operateAll')}<HeartbeatUrl {id} />{/if}
{#if session.can('readMetrics')}
  <ResponseChart {id} title={isHeartbeat ? 'Duration of runs' : 'Response time'} {spanMs} />
{/if}
<div class="columns">
  <Card title="Sites" flush>
    {#snippet actions()}
      {#if check.quorum}<span class="muted">{plural(check.quorum, 'site')} must agree on a failure</span>{/if}
    {/snippet}
    <Table label="Sites" columns={['Site', 'State', 'Since']} rows={check.sites} key={({ site }) => site}>
      {#snippet row({ site, state, since, reason })}
        <td>{site}</td>
        <td>
          <div>
            <CheckState {state} />{#if reason}<p class="note"><Text text={readable(reason)} /></p>{/if}
          </div>
        </td>
        <td>
          {#if since}<Time value={since} format="ago" />{/if}
        </td>
      {/snippet}
    </Table>
  </Card>
  <Card title="Outages" flush>
    {#if check.outages.length}
      <Table label="Outages" columns={['Began', 'Lasted']} rows={check.outages} key={(outage) => outage.from}>
        {#snippet row(outage)}
          <td><Time value={outage.from} /></td>
          <td>{formatDuration(outage.seconds * 1000)}{outage.to ? '' : ' so far'}</td>
        {/snippet}
      </Table>
    {:else}
      <Empty title="No outages in this period" />
    {/if}
  </Card>
</div>

<style>
  .ends {
    justify-content: space-between;
    max-width: none;
  }
  code {
    overflow-wrap: anywhere;
  }
</style>
