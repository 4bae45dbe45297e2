<!-- Legal holds, active ones first, with the actions to place and release them. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatTime } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Card, Empty, Loaded, Status, Table, Time, confirm, toast } from '#lib/ui/index.ts';
  import HoldDialog from './HoldDialog.svelte';

  const columns = $derived([
    'Name',
    'State',
    'Filter',
    `Placed (${zoneName()})`,
    'From node',
    { label: 'Actions', hidden: true },
  ]);

  const holds = resource(
    async (signal) => {
      const { holds } = await api.get<Api.Holds>('/v1/privacy/holds', { signal });
      return holds.sort((a, b) => +b.active - +a.active || b.placed.localeCompare(a.placed));
    },
    { live: ['privacy'] },
  );

  let placing = $state(false);

  function describeScope({ classes, from, to }: Api.HoldStatus): string {
    const times = [from && `from ${formatTime(from, 'datetime')}`, to && `until ${formatTime(to, 'datetime')}`];
    return `Covers ${classes.join(', ')} ${times.filter(Boolean).join(' ') || 'of any time'}.`;
  }

  async function release(hold: Api.HoldStatus) {
    const message =
      'Retention and pending erasures will then destroy the events that it protects. This cannot be undone.';
    if (!(await confirm({ title: `Release ${hold.name}?`, message, action: 'Release hold', danger: true }))) return;
    try {
      await api.delete(`/v1/privacy/holds/${encodeURIComponent(hold.id)}`);
      toast(`Released the hold ${hold.name}`);
    } catch (error) {
      toast.error(error);
    }
    await holds.reload();
  }
</script>

<Card title="Legal holds" flush>
  {#snippet actions()}
    {#if session.can('admin')}
      <button class="button" type="button" onclick={() => (placing = true)}>Place a hold</button>
    {:else}<span class="note">Only administrators can place holds</span>{/if}
  {/snippet}
  <Loaded resource={holds}>
    {#snippet children(list)}
      {#if list.length === 0}
        <Empty title="No legal holds">A hold protects matching events from retention and erasure on every node.</Empty>
      {:else}
        <Table label="Legal holds" {columns} rows={list} key={(hold) => hold.id}>
          {#snippet row(hold)}
            <th scope="row">{hold.name}</th>
            <td><Status tone={hold.active ? 'good' : 'neutral'}>{hold.active ? 'Active' : 'Released'}</Status></td>
            <td>
              {#if hold.filter}<code>{hold.filter}</code>{:else}Every event{/if}
            </td>
            <td><Time value={hold.placed} /></td>
            <td>{hold.by}</td>
            <td class="num">
              {#if hold.active && session.can('admin')}
                <button class="button" type="button" aria-label="Release {hold.name}" onclick={() => release(hold)}>
                  Release
                </button>
              {/if}
            </td>
          {/snippet}
          {#snippet detail(hold)}
            {describeScope(hold)}
            {#if hold.clear_text && hold.filter}The filter is stored unencrypted and stays in the log after release.{/if}
            {#if hold.reason}Reason: {hold.reason}{/if}
          {/snippet}
        </Table>
      {/if}
    {/snippet}
  </Loaded>
</Card>

{#if placing}<HoldDialog onchange={() => holds.reload()} onclose={() => (placing = false)} />{/if}
