<!-- Erasure requests, newest first, with their progress across the cluster. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Card, Empty, Loaded, Status, Table, Time } from '#lib/ui/index.ts';
  import EraseDialog from './EraseDialog.svelte';
  import { erasureState, type Erasure } from './erasures';
  import ReceiptsDialog from './ReceiptsDialog.svelte';

  const PAGE = 20;
  const columns = $derived([
    'Reason',
    'State',
    `Requested (${zoneName()})`,
    'From node',
    { label: 'Events', numeric: true },
    { label: 'Actions', hidden: true },
  ]);

  const erasures = resource(
    async (signal) => (await api.get<Api.Erasures>('/v1/privacy/erasures', { signal })).erasures.reverse(),
    { live: ['privacy'], everyMs: 10_000 },
  );

  let erasing = $state(false);
  let shown = $state(PAGE);
  let selectedId = $state<string>();
  const selected = $derived(erasures.data?.find((erasure) => erasure.request === selectedId));

  const awaited = (erasure: Erasure) =>
    erasure.members.filter(({ state }) => state === 'waiting').map(({ node }) => node);
  // Unfinished requests come first, so that none is hidden behind "Show more".
  const unfinishedFirst = (list: Erasure[]) => list.toSorted((a, b) => +(a.state === 'done') - +(b.state === 'done'));
</script>

<Card title="Erasures" flush>
  {#snippet actions()}
    {#if session.can('admin')}
      <button class="button" type="button" onclick={() => (erasing = true)}>Erase events</button>
    {:else}<span class="note">Only administrators can erase events</span>{/if}
  {/snippet}
  <Loaded resource={erasures}>
    {#snippet children(list)}
      {#if list.length === 0}
        <Empty title="No erasures">
          An erasure destroys matching events on every node, and each node confirms it with a receipt.
        </Empty>
      {:else}
        <Table
          label="Erasures"
          {columns}
          rows={unfinishedFirst(list).slice(0, shown)}
          key={(erasure) => erasure.request}
          hasDetail={(erasure) => awaited(erasure).length > 0}
        >
          {#snippet row(erasure)}
            {const { label, tone } = $derived(erasureState(erasure.state))}
            <th scope="row">{erasure.reason}</th>
            <td><Status {tone}>{label}</Status></td>
            <td><Time value={erasure.at} /></td>
            <td>{erasure.by}</td>
            <td class="num">{formatNumber(erasure.events)}</td>
            <td class="num">
              <button
                class="button"
                type="button"
                aria-label="Receipts for {erasure.reason}"
                onclick={() => (selectedId = erasure.request)}
              >
                Receipts
              </button>
            </td>
          {/snippet}
          {#snippet detail(erasure)}
            Waiting for {awaited(erasure).join(', ')}. The deadline is <Time value={erasure.deadline} format="date" />.
          {/snippet}
        </Table>
        {#if list.length > shown}
          <button class="button" type="button" onclick={() => (shown += PAGE)}>Show more</button>
        {/if}
      {/if}
    {/snippet}
  </Loaded>
</Card>

{#if erasing}<EraseDialog onchange={() => erasures.reload()} onclose={() => (erasing = false)} />{/if}
{#if selected}<ReceiptsDialog erasure={selected} onclose={() => (selectedId = undefined)} />{/if}
