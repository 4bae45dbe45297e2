<!-- The named consumers of this node, and how far each is behind. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type { Subscription, SubscriptionList } from '#lib/api/types.ts';
  import { formatNumber, sentence } from '#lib/format.ts';
  import { Card, confirm, Empty, Loaded, Status, Table, Time, toast } from '#lib/ui/index.ts';
  import FaultCount from './FaultCount.svelte';
  import { formatLag, watch } from './integrations';

  const list = watch<SubscriptionList>('/v1/subscriptions');

  async function remove({ name }: Subscription) {
    const message = 'Its readers are disconnected and its position is lost. The events stay stored.';
    if (!(await confirm({ title: `Delete ${name}?`, message, action: 'Delete', danger: true }))) return;
    await api.delete(`/v1/subscriptions/${name}`).then(() => toast(`Deleted ${name}`), toast.error);
    await list.reload();
  }
</script>

<Card title="Subscriptions" flush>
  <Loaded resource={list}>
    {#snippet children({ subscriptions })}
      {#if subscriptions.length}
        <Table
          label="Subscriptions"
          columns={['Name', 'Events', 'Readers', 'Lag', 'Acknowledged', 'Gaps', { label: 'Actions', hidden: true }]}
          rows={subscriptions}
          key={({ name }) => name}
          hasDetail={({ problem }) => Boolean(problem)}
        >
          {#snippet row(subscription)}
            <th scope="row">{subscription.name}</th>
            <td><div><span class="badge">{subscription.class}</span> <code>{subscription.query}</code></div></td>
            <td>{subscription.readers}</td>
            <td>{formatLag(subscription)}</td>
            <td>
              <div>
                {formatNumber(subscription.acknowledged)}
                {#if subscription.acknowledged_at}
                  <span class="muted">· <Time value={subscription.acknowledged_at} format="ago" /></span>
                {/if}
              </div>
            </td>
            <td><FaultCount count={subscription.gaps} /></td>
            <td>
              <button
                class="button danger"
                aria-label="Delete {subscription.name}"
                onclick={() => remove(subscription)}
              >
                Delete
              </button>
            </td>
          {/snippet}
          {#snippet detail({ problem })}<Status tone="warn">{sentence(problem ?? '')}</Status>{/snippet}
        </Table>
      {:else}
        <Empty title="No subscriptions">
          A subscription gives a program every matching event, even after a restart. Start one with
          <code>vigil subscribe NAME level:error</code>.
        </Empty>
      {/if}
    {/snippet}
  </Loaded>
</Card>
