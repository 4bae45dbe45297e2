<!-- The table of cluster members: state, lag in both directions and the reason for it. -->
<script lang="ts">
  import { formatDuration } from '#lib/format.ts';
  import { Site, Status, Table, Time } from '#lib/ui/index.ts';
  import { appearance, formatLag, isUnreachable, type Peer } from './peers';
  import { readable } from './text';

  let { peers, onselect }: { peers: Peer[]; onselect: (peer: Peer) => void } = $props();

  const columns = [
    'Node',
    'State',
    { label: 'Missing here', numeric: true },
    { label: 'Missing there', numeric: true },
    { label: 'Last seen', numeric: true },
    { label: 'Round trip', numeric: true },
    { label: 'Actions', hidden: true },
  ];
</script>

<Table label="Members" {columns} rows={peers} key={(peer) => peer.node} hasDetail={(peer) => peer.reason !== ''}>
  {#snippet row(peer)}
    {const { label, tone, mark } = $derived(appearance(peer))}
    <th scope="row">
      <span class="name">
        <Site name={peer.name} state={mark} />
        {peer.name}
        {#if peer.profile === 'edge'}<span class="badge">edge</span>{/if}
        {#if peer.role === 'restricted'}<span class="badge">restricted</span>{/if}
      </span>
    </th>
    <td><Status {tone}>{label}</Status></td>
    <td class="num">{formatLag(peer, peer.behind_events)}</td>
    <td class="num">{formatLag(peer, peer.ahead_events)}</td>
    <td class="num">
      {#if peer.state === 'removed'}–
      {:else if !isUnreachable(peer)}now
      {:else if peer.last_heard}<Time value={peer.last_heard} format="ago" />
      {:else}unknown{/if}
    </td>
    <td class="num">{peer.rtt_ms === null || isUnreachable(peer) ? '–' : `${peer.rtt_ms.toFixed(1)} ms`}</td>
    <td class="num">
      <button class="button" type="button" aria-label="Details of {peer.name}" onclick={() => onselect(peer)}>
        Details
      </button>
    </td>
  {/snippet}
  {#snippet detail(peer)}
    {readable(peer.reason)}
    {#if peer.oldest_missing}Events since <Time value={peer.oldest_missing} /> are missing here.{/if}
    {#if peer.eta_s && !isUnreachable(peer)}In sync in about {formatDuration(peer.eta_s * 1000)}.{/if}
    {#if peer.state === 'offline'}
      Check that the node is running and that its UDP port is open. It catches up by itself when it is back.
    {/if}
  {/snippet}
</Table>
{#if peers.some((peer) => peer.behind_events || peer.ahead_events)}
  <p class="note">
    Missing records are a rough estimate: missing blocks times the average block size, based on the last contact. Blocks
    also hold audit records, so a node can be behind although it has every log event.
  </p>
{/if}

<style>
  p {
    padding: var(--s2) var(--s4) var(--s3);
  }
  .name {
    display: inline-flex;
    align-items: center;
    gap: var(--s2);
    overflow-wrap: anywhere;
  }
</style>
