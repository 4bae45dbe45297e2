<!-- The state of each node's hash chains, summed over its logs (a node starts a new log at every start). -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber } from '#lib/format.ts';
  import { Card, Loaded, Status, Table } from '#lib/ui/index.ts';
  import type { Cluster } from './peers';
  import { shortId } from './text';

  const columns = [
    'Written by',
    'Public key',
    { label: 'Logs', numeric: true },
    { label: 'Blocks', numeric: true },
    'State',
  ];

  const authors = resource(
    async (signal) => {
      const { logs = [] } = await api.get<Cluster>('/v1/cluster', { params: { full: true }, signal });
      const keyOf = (log: string) => log.slice(0, log.indexOf('.'));
      return [...new Map(logs.map(({ log, author }) => [keyOf(log), author]))]
        .map(([key, name]) => {
          const own = logs.filter(({ log }) => keyOf(log) === key);
          return {
            key,
            name,
            logs: own.length,
            blocks: own.reduce((sum, { blocks }) => sum + blocks, 0),
            forked: own.some(({ state }) => state === 'frozen'),
            closed: own.every(({ state }) => state === 'ended'),
          };
        })
        .sort((a, b) => a.name.localeCompare(b.name));
    },
    { everyMs: 10_000 },
  );
</script>

<Card title="Signed logs" flush>
  <Loaded resource={authors}>
    {#snippet children(rows)}
      <Table label="Signed logs" {columns} {rows} key={(author) => author.key} hasDetail={(author) => author.forked}>
        {#snippet row(author)}
          <th scope="row">{author.name}</th>
          <td class="mono">{shortId(author.key)}</td>
          <td class="num">{formatNumber(author.logs)}</td>
          <td class="num">{formatNumber(author.blocks)}</td>
          <td>
            {#if author.forked}<Status tone="bad">Forked</Status>
            {:else if author.closed}<Status tone="neutral">Closed</Status>
            {:else}<Status tone="good">No forks</Status>{/if}
          </td>
        {/snippet}
        {#snippet detail()}
          This key signed two different blocks for one position: the data directory was copied or the key was stolen.
          Remove the node.
        {/snippet}
      </Table>
    {/snippet}
  </Loaded>
</Card>
