<!-- Nodes: cluster members with their lag, health and configuration, join requests and invitations. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import FleetNodes from '#lib/fleet/FleetNodes.svelte';
  import { session } from '#lib/session.svelte.ts';
  import Copies from '#lib/sites/Copies.svelte';
  import Disk from '#lib/sites/Disk.svelte';
  import Invite from '#lib/sites/Invite.svelte';
  import JoinRequest from '#lib/sites/JoinRequest.svelte';
  import MemberDialog from '#lib/sites/MemberDialog.svelte';
  import Members from '#lib/sites/Members.svelte';
  import Placement from '#lib/sites/Placement.svelte';
  import { summarize, type Cluster } from '#lib/sites/peers.ts';
  import Verification from '#lib/sites/Verification.svelte';
  import { Card, Loaded, Notice, Page, Status } from '#lib/ui/index.ts';
  import { readable } from '#lib/sites/text.ts';

  const peers = resource(async (signal) => (await api.get<Api.Peers>('/v1/peers', { signal })).peers, {
    live: ['peers'],
    everyMs: 5000,
  });
  const cluster = resource((signal) => api.get<Cluster>('/v1/cluster', { signal }), { everyMs: 10_000 });

  const inState = (state: string) => peers.data?.filter((peer) => peer.state === state) ?? [];
  const members = $derived(peers.data?.filter(({ state }) => state !== 'pending' && state !== 'removed') ?? []);
  const summary = $derived(summarize(members));
  const isRestricted = $derived(inState('this node').some(({ role }) => role === 'restricted'));

  let selectedKey = $state<string>();
  const selected = $derived(peers.data?.find((peer) => peer.node === selectedKey));
  const reload = () => peers.reload();
</script>

<Page title="Nodes">
  {#snippet status()}
    {#if peers.data && !peers.error}
      <Status tone={summary.tone}>{summary.headline}</Status>
      <span>{summary.detail}</span>
    {/if}
  {/snippet}
  {#if isRestricted}<Notice>
      This node is a restricted member. To change members, accounts or documents, sign in on a full member.
    </Notice>{/if}
  {#if cluster.data?.fenced}
    <Notice tone="bad">This node no longer accepts events. {readable(cluster.data.fenced)}</Notice>
  {/if}
  {#each cluster.data?.forks ?? [] as fork, at (at)}
    <Notice tone="bad">
      A log of {fork.author} forked at block {fork.seq}: its data directory was copied or its key was stolen. Remove the
      node.
    </Notice>
  {/each}
  <Loaded resource={peers}>
    <div class="columns">
      <div class="stack">
        <Card title="Members" flush>
          {#snippet actions()}<span class="note">As seen from {session.node}</span>{/snippet}
          <Members peers={[...members, ...inState('removed')]} onselect={(peer) => (selectedKey = peer.node)} />
        </Card>
        <FleetNodes peers={members} />
        {#if members.length > 1}<Placement />{/if}
        <div class="cards">
          <Copies />
          <Disk />
        </div>
      </div>
      <div class="stack">
        {#each inState('pending') as peer (peer.node)}<JoinRequest {peer} onchange={reload} />{/each}
        {#if session.can('admin') && !isRestricted}<Invite />{/if}
        <Verification />
      </div>
    </div>
  </Loaded>
</Page>

{#if selected}<MemberDialog
    peer={selected}
    {members}
    onchange={reload}
    onclose={() => (selectedKey = undefined)}
  />{/if}
