<!-- The systems to which this node sends events. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type { ForwarderList, ForwarderTest } from '#lib/api/types.ts';
  import { formatNumber } from '#lib/format.ts';
  import { Card, Empty, Loaded, Table, Time, toast } from '#lib/ui/index.ts';
  import { SvelteSet } from 'svelte/reactivity';
  import FaultCount from './FaultCount.svelte';
  import { formatLag, watch } from './integrations';
  import State from './State.svelte';

  const list = watch<ForwarderList>('/v1/forwarders');
  const testing = new SvelteSet<string>();

  async function sendTest(name: string) {
    if (testing.has(name)) return;
    testing.add(name);
    try {
      const { delivered, error } = await api.post<ForwarderTest>(`/v1/forwarders/${encodeURIComponent(name)}/test`);
      if (delivered) toast(`The test event reached ${name}`);
      else toast.error(new Error(`the test event did not reach ${name}: ${error}`));
    } catch (error) {
      toast.error(error);
    }
    testing.delete(name);
  }
</script>

<Card title="Forwarders" flush>
  <Loaded resource={list}>
    {#snippet children({ forwarders })}
      {#if forwarders.length}
        <Table
          label="Forwarders"
          columns={[
            'Name',
            'Target',
            'Events',
            'State',
            'Lag',
            'Sent',
            'Refused',
            'Lost',
            { label: 'Actions', hidden: true },
          ]}
          rows={forwarders}
          key={({ name }) => name}
          hasDetail={({ error, last_refusal, members }) => Boolean(error || last_refusal) || members.length > 1}
        >
          {#snippet row(forwarder)}
            {const { name } = $derived(forwarder)}
            <th scope="row">{name}</th>
            <td><div><span class="badge">{forwarder.to}</span> {forwarder.target}</div></td>
            <td><div><span class="badge">{forwarder.class}</span> <code>{forwarder.filter}</code></div></td>
            <td><State state={forwarder.state} /></td>
            <td>{formatLag(forwarder)}</td>
            <td>{formatNumber(forwarder.sent)}</td>
            <td><FaultCount count={forwarder.refused} /></td>
            <td><FaultCount count={forwarder.lost} /></td>
            <td>
              <button
                class="button"
                aria-label="Test {name}"
                aria-disabled={testing.has(name)}
                onclick={() => sendTest(name)}
              >
                Test
              </button>
            </td>
          {/snippet}
          {#snippet detail({ error, failing_since, last_refusal, members })}
            {#if error}
              <p>
                {#if failing_since}Failing since <Time value={failing_since} />:{/if}
                {error}
              </p>
            {/if}
            {#if last_refusal}<p>Last refusal: {last_refusal}</p>{/if}
            {#if members.length > 1}<p class="muted">Shared by {members.join(', ')}.</p>{/if}
          {/snippet}
        </Table>
      {:else}
        <Empty title="No forwarders">
          A forwarder sends events on to Splunk, Elasticsearch, OpenTelemetry, syslog or NATS. Add one under
          <code>forwarders</code> in <code>vigil.yaml</code>.
        </Empty>
      {/if}
    {/snippet}
  </Loaded>
</Card>
