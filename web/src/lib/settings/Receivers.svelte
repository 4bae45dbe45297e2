<!-- The receivers of notifications with their channels, and a test message to each. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Loaded, Table } from '#lib/ui/index.ts';
  import ConfigProblem from './ConfigProblem.svelte';
  import SendTest from './SendTest.svelte';
  import { RELOAD_MS, type NodeStatus } from './status';

  let { status }: { status: NodeStatus } = $props();

  const list = resource((signal) => api.get<Api.Receivers>('/v1/receivers', { signal }), { everyMs: RELOAD_MS });
</script>

<p class="prose">
  A receiver is a person or team that is notified of incidents through one or more channels. This list has the <a
    href={href('/oncall/receivers')}
  >
    shared receivers
  </a> and those in this node's own file.
</p>
<ConfigProblem {status} />
<Loaded resource={list}>
  {#snippet children({ receivers, channels })}
    {#if receivers.length}
      <Table label="Receivers" columns={['Receiver', 'Channels', 'Test']} rows={receivers} key={(name) => name}>
        {#snippet row(name)}
          <th scope="row">{name}</th>
          <td>{channels[name]?.join(', ')}</td>
          <td><SendTest receiver={name} /></td>
        {/snippet}
      </Table>
    {:else}
      <p class="muted">This node has no receivers, so it notifies nobody.</p>
    {/if}
  {/snippet}
</Loaded>
{#if session.can('admin')}<a class="button primary" href={href('/oncall/receivers', { new: 1 })}>New receiver</a>{/if}
