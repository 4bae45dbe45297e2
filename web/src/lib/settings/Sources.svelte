<!-- The sources of this node with their counters and last errors. -->
<script lang="ts">
  import { formatBytes, formatNumber } from '#lib/format.ts';
  import FleetButton from '#lib/forms/FleetButton.svelte';
  import { Status, Table, Time } from '#lib/ui/index.ts';
  import ConfigProblem from './ConfigProblem.svelte';
  import type { NodeStatus, Source } from './status';

  let { status }: { status: NodeStatus } = $props();

  const COLUMNS = [
    'Source',
    'Listens on',
    { label: 'Events', numeric: true },
    { label: 'Received', numeric: true },
    'Last event',
  ];

  function problems(source: Source): string {
    const counts: [string, number][] = [
      ['rejected', source.rejected],
      ['stored as plain text', source.parse_errors],
      ['turned away or lost on the way', source.turned_away],
      ...Object.entries(source.dropped).map(([stage, count]): [string, number] => [`dropped by ${stage}`, count]),
    ];
    return counts.flatMap(([what, count]) => (count ? `${formatNumber(count)} ${what}` : [])).join(', ');
  }
</script>

<p class="prose">
  The HTTP port accepts JSON lines, OpenTelemetry and the Loki, Elasticsearch, Splunk and Datadog protocols without any
  configuration. Add a source for syslog, log files, network flows, GELF or Fluent forward.
</p>
<ConfigProblem {status} />
{#if status.ingest.sources.length}
  <Table
    label="Sources"
    columns={COLUMNS}
    rows={status.ingest.sources}
    key={(source) => source.name}
    hasDetail={(source) => Boolean(problems(source) || source.last_error)}
  >
    {#snippet row(source)}
      <th scope="row">
        {source.name}
        {#if source.door !== source.name}<span class="badge">{source.door}</span>{/if}
        {#if !source.enabled}<span class="badge">disabled</span>{/if}
      </th>
      <td>{source.listen.join(', ') || (['file', 'stdin', 'host'].includes(source.door) ? '–' : 'HTTP port')}</td>
      <td class="num">{formatNumber(source.events)}</td>
      <td class="num">{formatBytes(source.bytes)}</td>
      <td>
        {#if source.last}<Time value={source.last} format="ago" />{:else}None yet{/if}
      </td>
    {/snippet}
    {#snippet detail(source)}
      {#if problems(source)}<Status tone="warn">{problems(source)}</Status>{/if}
      {#if source.last_error}
        <p>Last error, <Time value={source.last_error_at} format="ago" />: {source.last_error}</p>
        {#if source.last_error_sample}<p class="mono">{source.last_error_sample}</p>{/if}
      {/if}
    {/snippet}
  </Table>
{:else}
  <p class="muted">No source is configured, and none has received an event since this node started.</p>
{/if}
<div><FleetButton task="source" /></div>
