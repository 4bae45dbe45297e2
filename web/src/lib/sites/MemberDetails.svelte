<!-- Everything known about one member, and its lag per log. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatBytes, formatNumber, plural } from '#lib/format.ts';
  import { Loaded, Status, Table, Time } from '#lib/ui/index.ts';
  import { appearance, isUnreachable, peerPath, type Peer } from './peers';
  import { readable, shortLog } from './text';

  let { peer }: { peer: Peer } = $props();

  const isRemote = $derived(peer.state !== 'this node' && peer.state !== 'removed');
  const lagPath = $derived(isRemote ? peerPath(peer, 'lag') : '');
  const loadLag = async (signal: AbortSignal) => (lagPath ? (await api.get<Api.Lag>(lagPath, { signal })).logs : []);
  const lag = resource(loadLag, { live: ['peers'] });
  const faults = $derived(Object.entries(peer.faults).map(([kind, count]) => `${kind}: ${count}`));
</script>

<dl class="kv">
  <div>
    <dt>State</dt>
    <dd><Status tone={appearance(peer).tone}>{appearance(peer).label}</Status></dd>
  </div>
  {#if peer.reason}<div>
      <dt>Reason</dt>
      <dd>{readable(peer.reason)}</dd>
    </div>{/if}
  <div>
    <dt>Public key</dt>
    <dd class="mono">{peer.node}</dd>
  </div>
  <div>
    <dt>Role</dt>
    <dd>{peer.role}</dd>
  </div>
  {#if peer.grants}
    {const { classes, sites, users } = $derived(peer.grants)}
    <div>
      <dt>May read</dt>
      <dd>
        {classes.length
          ? `${classes.join(', ')} of ${sites ? sites.join(', ') || 'no other node' : 'all nodes'}`
          : 'only its own events'}
      </dd>
    </div>
    <div>
      <dt>May sign in</dt>
      <dd>{plural(users.length, 'user')}</dd>
    </div>
  {/if}
  <div>
    <dt>Profile</dt>
    <dd>{peer.profile}</dd>
  </div>
  <div>
    <dt>Version</dt>
    <dd>{peer.version || 'unknown'}</dd>
  </div>
  <div>
    <dt>Addresses</dt>
    <dd class="mono">{peer.addresses.join(', ') || 'none announced'}</dd>
  </div>
  {#if peer.since}<div>
      <dt>Joined</dt>
      <dd><Time value={peer.since} /></dd>
    </div>{/if}
  {#if isRemote && !isUnreachable(peer)}
    <div>
      <dt>Connection</dt>
      <dd class="mono">{peer.path}</dd>
    </div>
    <div>
      <dt>Transferred</dt>
      <dd>{formatBytes(peer.received_bytes)} received, {formatBytes(peer.sent_bytes)} sent</dd>
    </div>
  {/if}
  {#if faults.length > 0}<div>
      <dt>Protocol errors</dt>
      <dd>{faults.join(', ')}</dd>
    </div>{/if}
</dl>
{#if isRemote}
  <h3>Lag by log</h3>
  <Loaded resource={lag}>
    {#snippet children(logs)}
      {#if logs.length === 0}
        <p>No log differs from what {peer.name} last reported.</p>
      {:else}
        <Table
          label="Lag by log"
          columns={[
            'Written by',
            'Log',
            { label: 'Blocks here', numeric: true },
            { label: 'Blocks there', numeric: true },
          ]}
          rows={logs}
          key={(log) => log.log}
        >
          {#snippet row(log)}
            <th scope="row">{log.author}</th>
            <td class="mono">{shortLog(log.log)}</td>
            <td class="num">{formatNumber(log.ours)}</td>
            <td class="num">{log.theirs === null ? 'unknown' : formatNumber(log.theirs)}</td>
          {/snippet}
          {#snippet detail(log)}{readable(log.explanation)}{/snippet}
        </Table>
      {/if}
    {/snippet}
  </Loaded>
{/if}
