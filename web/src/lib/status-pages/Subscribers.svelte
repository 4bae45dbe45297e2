<!-- The e-mail addresses of a status page. Reading them is audited, so they are loaded only on request. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { Subscriber } from '#lib/api/types.ts';
  import Pager from '#lib/incidents/Pager.svelte';
  import { confirm, Empty, Loaded, Notice, Table, Time, toast } from '#lib/ui/index.ts';
  import { listSubscribers, removeSubscriber } from './api';

  let { page, onchange }: { page: string; onchange: () => void } = $props();

  const list = resource((signal) => listSubscribers(page, signal));

  async function remove({ id, address }: Subscriber) {
    const message = `${address} gets no more mail, and is erased on every node.`;
    if (!(await confirm({ title: 'Remove the subscriber?', message, action: 'Remove', danger: true }))) return;
    await removeSubscriber(page, id).catch(toast.error);
    list.reload();
    onchange();
  }
</script>

<Loaded resource={list}>
  {#snippet children({ subscribers, unreadable })}
    {#if unreadable}<Notice tone="warn">Subscriptions that this node cannot read: {unreadable}.</Notice>{/if}
    {#if subscribers.length}
      <Pager items={subscribers}>
        {#snippet children(rows)}
          <Table
            label="Subscribers"
            columns={['Address', 'Since', { label: 'Actions', hidden: true }]}
            {rows}
            key={({ id }) => id}
          >
            {#snippet row(subscriber)}
              <th scope="row">
                {subscriber.address}
                {#if !subscriber.confirmed}<span class="badge">Not confirmed</span>{/if}
              </th>
              <td><Time value={subscriber.since} /></td>
              <td class="num">
                <button type="button" class="button" onclick={() => remove(subscriber)}>
                  Remove…<span class="sr-only">: {subscriber.address}</span>
                </button>
              </td>
            {/snippet}
          </Table>
        {/snippet}
      </Pager>
    {:else}
      <Empty title="No subscribers yet">Visitors subscribe on the public page.</Empty>
    {/if}
  {/snippet}
</Loaded>
