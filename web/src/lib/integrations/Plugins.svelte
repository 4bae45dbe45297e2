<!-- The external programs that this node supervises. -->
<script lang="ts">
  import type { PluginList } from '#lib/api/types.ts';
  import { capitalize, formatBytes, formatNumber, plural, sentence } from '#lib/format.ts';
  import { Card, Empty, Loaded, Table } from '#lib/ui/index.ts';
  import FaultCount from './FaultCount.svelte';
  import { watch } from './integrations';
  import State from './State.svelte';

  const list = watch<PluginList>('/v1/plugins');
</script>

<Card title="Plugins" flush>
  <Loaded resource={list}>
    {#snippet children({ plugins })}
      {#if plugins.length}
        <Table
          label="Plugins"
          columns={['Name', 'Kind', 'State', 'Events', 'Dropped', 'Quarantined', 'Failures', 'Memory']}
          rows={plugins}
          key={({ name }) => name}
          hasDetail={({ problem, quarantine, untransformed }) => Boolean(problem || quarantine || untransformed)}
        >
          {#snippet row(plugin)}
            <th scope="row">{plugin.name}</th>
            <td>{capitalize(plugin.kind)}</td>
            <td><State state={plugin.state} /></td>
            <td>{formatNumber(plugin.events)}</td>
            <td>{formatNumber(plugin.dropped)}</td>
            <td><FaultCount count={plugin.quarantined} /></td>
            <td><FaultCount count={plugin.failures} /></td>
            <td>{formatBytes(plugin.memory_bytes)}</td>
          {/snippet}
          {#snippet detail({ problem, quarantine, untransformed })}
            {#if problem}<p>{sentence(problem)}</p>{/if}
            {#if untransformed}<p>{plural(untransformed, 'event')} went on without this plugin.</p>{/if}
            {#if quarantine}<p>The events that it could not process are in <code>{quarantine}</code>.</p>{/if}
          {/snippet}
        </Table>
      {:else}
        <Empty title="No plugins">
          A plugin is a program of yours that produces, changes or delivers events. Name it under <code>plugins</code>
          in <code>vigil.yaml</code>, and try it with <code>vigil plugin test</code>.
        </Empty>
      {/if}
    {/snippet}
  </Loaded>
</Card>
