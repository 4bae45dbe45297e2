<!-- All checks, those that need attention first. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { CheckList, CheckState as State } from '#lib/api/types.ts';
  import { formatDuration, formatNumber } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, Empty, Field, Table, Text, Time } from '#lib/ui/index.ts';
  import { formatUptime, REFRESH_MS, responseTimes, STATES } from './api';
  import CheckState from './CheckState.svelte';
  import HistoryBars from './HistoryBars.svelte';

  let { list }: { list: CheckList } = $props();

  const PAGE = 100;
  const ORDER = Object.keys(STATES) as State[];
  const COLUMNS = [
    'Check',
    'State',
    'Sites',
    'History',
    { label: 'Uptime', numeric: true },
    { label: 'Response', numeric: true },
  ];

  let filter = $state('');
  let limit = $state(PAGE);
  const times = resource(async (signal) => (session.can('readMetrics') ? responseTimes(signal) : undefined), {
    everyMs: 2 * REFRESH_MS,
  });
  const counts = $derived(
    ORDER.map((state) => ({ state, count: list.checks.filter((check) => check.state === state).length })),
  );
  const matching = $derived(
    list.checks
      .filter((it) =>
        `${it.id} ${it.name} ${it.type} ${it.target} ${it.state}`.toLowerCase().includes(filter.toLowerCase()),
      )
      .toSorted((a, b) => ORDER.indexOf(a.state) - ORDER.indexOf(b.state)),
  );
</script>

{#if list.checks.length}
  <div class="row bar">
    <Field label="Filter" type="search" bind:value={filter} />
    {#each counts.filter(({ count }) => count) as { state, count } (state)}
      <span class="row count"><CheckState {state} /> <strong>{formatNumber(count)}</strong></span>
    {/each}
  </div>
  <Card flush>
    <Table label="Checks" columns={COLUMNS} rows={matching.slice(0, limit)} key={({ id }) => id}>
      {#snippet row(check)}
        {const time = $derived(times.data?.get(check.id))}
        <td>
          <a href={href('/checks', { id: check.id })}>{check.name}</a>
          <p class="note target">{check.type} · {check.target}</p>
        </td>
        <td>
          <div>
            <CheckState state={check.state} />
            {#if check.reason}<p class="note reason"><Text text={readable(check.reason)} /></p>{/if}
          </div>
        </td>
        <td>
          <div class="row">
            {#each check.sites as { site, state } (site)}<CheckState {site} {state} />{/each}
          </div>
        </td>
        <td><HistoryBars history={check.history} from={list.from} to={list.to} /></td>
        <td class="num">{formatUptime(check.availability)}</td>
        <td class="num">
          {#if check.last_call}<Time value={check.last_call} format="ago" />
          {:else if time !== undefined && check.state === 'up'}{time < 1 ? '< 1 ms' : formatDuration(time)}
          {:else}–{/if}
        </td>
      {/snippet}
    </Table>
    {#if !matching.length}<Empty title="No check matches the filter" />{/if}
  </Card>
  {#if matching.length > limit}
    <button type="button" class="button" onclick={() => (limit += PAGE)}>
      Show more ({formatNumber(matching.length - limit)} left)
    </button>
  {/if}
{:else}
  <Card>
    <Empty title="There are no checks yet">
      A check asks a web server, a port, a host or a name server from each of your sites, and opens an incident when
      enough of them agree that it is down. A heartbeat notices when a job stops calling.
    </Empty>
  </Card>
{/if}

<style>
  .bar {
    align-items: end;
    column-gap: var(--s4);
  }
  .count {
    gap: var(--s1);
    padding-bottom: var(--s3);
  }
  a,
  .target,
  .reason {
    max-width: 44ch;
    overflow-wrap: anywhere;
  }
  .num {
    white-space: nowrap;
  }
</style>
