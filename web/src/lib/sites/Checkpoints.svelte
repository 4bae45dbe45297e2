<!-- Signed checkpoints, newest first, and the nodes that witnessed each. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Card, Empty, Loaded, Status, Table, Time, toast } from '#lib/ui/index.ts';
  import { readable, shortId } from './text';

  const PATH = '/v1/audit/checkpoints';
  const PAGE = 10;
  const columns = $derived([
    'Node',
    `Time (${zoneName()})`,
    { label: 'Blocks', numeric: true },
    'Root hash',
    'Witnesses',
  ]);

  // Disputed checkpoints come first, so that none is hidden behind "Show more".
  const checkpoints = resource(
    async (signal) =>
      (await api.get<Api.Checkpoints>(PATH, { signal })).checkpoints
        .reverse()
        .sort((a, b) => +!a.dispute - +!b.dispute),
    { everyMs: 3000 },
  );
  let shown = $state(PAGE);

  async function create() {
    try {
      const written = (await api.post<Api.Checkpoints>(PATH)).checkpoints;
      toast(written.length > 0 ? 'Checkpoint created' : 'Nothing was written since the last checkpoint');
      await checkpoints.reload();
    } catch (error) {
      toast.error(error);
    }
  }
</script>

<Card title="Checkpoints" flush>
  {#snippet actions()}
    {#if session.can('operate')}<button class="button" type="button" onclick={create}>Create checkpoint</button>{/if}
  {/snippet}
  <Loaded resource={checkpoints}>
    {#snippet children(list)}
      {#if list.length === 0}
        <Empty title="No checkpoints yet">
          Once a day by default, each node signs the state of its logs and the other nodes confirm it. After that,
          history cannot be rewritten unnoticed.
        </Empty>
      {:else}
        <Table
          label="Checkpoints"
          {columns}
          rows={list.slice(0, shown)}
          key={({ node, at, logs }) => `${node} ${at} ${logs[0]?.root}`}
          hasDetail={({ dispute }) => dispute !== ''}
        >
          {#snippet row({ by, at, logs, witnesses, members, dispute })}
            <th scope="row">{by}</th>
            <td><Time value={at} /></td>
            <td class="num">{formatNumber(logs.reduce((sum, log) => sum + log.blocks, 0))}</td>
            <td class="mono">{logs.map((log) => shortId(log.root)).join(', ')}</td>
            <td>
              <span>
                {#if dispute}<Status tone="bad">Disputed</Status>
                {:else if members === 0}No other nodes
                {:else}<Status tone={witnesses.length >= members ? 'good' : 'warn'}>
                    {witnesses.length} of {members}
                  </Status>{/if}
                <span class="muted">{witnesses.map(({ name }) => name).join(', ')}</span>
              </span>
            </td>
          {/snippet}
          {#snippet detail({ dispute })}{readable(dispute)} Find out who rewrote the log before you trust either copy.{/snippet}
        </Table>
        {#if list.length > shown}
          <button class="button" type="button" onclick={() => (shown += PAGE)}>Show more</button>
        {/if}
      {/if}
    {/snippet}
  </Loaded>
</Card>
