<!-- A node that asks to join: the four words to compare, and the decision. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, ErrorMessage, Time, confirm, toast } from '#lib/ui/index.ts';
  import { peerPath, type Peer } from './peers';
  import { shortId } from './text';

  let { peer, onchange }: { peer: Peer; onchange: () => void } = $props();

  const decide = action(async (decision: 'approve' | 'reject') => {
    const { name, words } = peer;
    const path = peerPath(peer, decision);
    const confirmed = await confirm(
      decision === 'approve'
        ? {
            title: `Approve ${name}?`,
            message: `It will be a full member and receive the cluster's events. Approve only if it shows exactly these words: ${words}.`,
            action: 'Approve',
          }
        : { title: `Reject ${name}?`, message: 'It will not become a member.', action: 'Reject', danger: true },
    );
    if (!confirmed) return;
    await api.post(path);
    toast(decision === 'approve' ? `Approved ${name}` : `Rejected ${name}`);
    onchange();
  });
</script>

<Card title="{peer.name} asks to join">
  {#snippet actions()}
    {#if peer.since}<span class="note"><Time value={peer.since} format="ago" /></span>{/if}
  {/snippet}
  <p>Ask the person at that node: do they see the same four words?</p>
  <ol aria-label="Verification words">
    {#each peer.words.split(' ') as word, index (index)}<li>{word}</li>{/each}
  </ol>
  <p class="note">From {peer.path}, key <code>{shortId(peer.node)}</code></p>
  {#if session.can('admin')}
    <div class="row">
      <button class="button primary" type="button" onclick={() => decide.run('approve')}>Same words, approve</button>
      <button class="button danger" type="button" onclick={() => decide.run('reject')}>Reject</button>
    </div>
  {:else}
    <p class="note">An administrator must approve or reject this request.</p>
  {/if}
  <ErrorMessage error={decide.error} />
</Card>

<style>
  ol {
    display: grid;
    grid-template-columns: 1fr 1fr;
    gap: 1px;
    overflow: hidden;
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--line);
  }
  li {
    padding: var(--s2) var(--s3);
    background: var(--surface);
    font: var(--bold) var(--size-head) / 1.6 var(--mono);
  }
</style>
