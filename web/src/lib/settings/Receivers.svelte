<!-- The receivers of notifications with their channels, and a test message to each. -->
<script lang="ts">
  import { api } from '$lib/api';
  import type * as Api from '$lib/api/types';
  import { resource } from '$lib/api/resource.svelte';
  import { href } from '$lib/nav';
  import { Loaded, Table } from '$lib/ui';
  import ConfigDialog from './ConfigDialog.svelte';
  import ConfigProblem from './ConfigProblem.svelte';
  import SendTest from './SendTest.svelte';
  import { RELOAD_MS, type NodeStatus } from './status';
  import { CHANNELS } from './templates';

  let { status }: { status: NodeStatus } = $props();

  const list = resource((signal) => api.get<Api.Receivers>('/v1/receivers', { signal }), { everyMs: RELOAD_MS });
</script>

<p class="prose">
  A receiver is a person or team that is notified of incidents through one or more channels. Any node may have to send a
  notification, so give all of them the same receivers, or <a href={href('/oncall/receivers')}>
    share them as documents
  </a>.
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
<div>
  <ConfigDialog title="Add a channel" templates={CHANNELS} {status}>
    Changes to the file take effect within seconds; then you can send a test. With more than one receiver, also set
    <code>alerts.route</code>.
  </ConfigDialog>
</div>
