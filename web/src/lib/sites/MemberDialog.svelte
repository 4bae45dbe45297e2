<!-- A member's details, and the forms to rename or remove it. -->
<script lang="ts">
  import { api } from '$lib/api';
  import type * as Api from '$lib/api/types';
  import { action } from '$lib/api/resource.svelte';
  import { sentence } from '$lib/format';
  import { session } from '$lib/session.svelte';
  import { Checkbox, Dialog, Field, Notice, toast } from '$lib/ui';
  import { autofocus } from '$lib/ui/focus';
  import MemberDetails from './MemberDetails.svelte';
  import { isUnreachable, peerPath, type Peer } from './peers';

  let { peer, onchange, onclose }: { peer: Peer; onchange: () => Promise<void>; onclose: () => void } = $props();

  let view = $state<'details' | 'rename' | 'remove' | 'removed'>('details');
  let name = $state('');
  let reason = $state('');
  let atOnce = $state(false);
  /** What the removal has lost. */
  let warning = $state('');

  const submit = action(async () => {
    const message = view === 'rename' ? `Renamed to ${name.trim()}` : `Removed ${peer.name}`;
    if (view === 'rename') await api.post(peerPath(peer, 'rename'), { name: name.trim() });
    else warning = await remove();
    toast(message);
    // Rows may move, which drops the focus, so the dialog returns it only afterwards.
    await onchange();
    if (warning) view = 'removed';
    else onclose();
  });

  async function remove(): Promise<string> {
    const params = { reason, now: String(atOnce) };
    return (await api.delete<Api.RemovedPeer>(peerPath(peer), { params })).warning ?? '';
  }

  const steps = $derived({
    details: { title: peer.name, wide: true },
    rename: { title: `Rename ${peer.name}`, submitLabel: 'Rename', onsubmit: submit.run },
    remove: { title: `Remove ${peer.name}?`, submitLabel: 'Remove permanently', onsubmit: submit.run, danger: true },
    removed: { title: `Removed ${peer.name}` },
  });

  function startRename() {
    name = peer.name;
    view = 'rename';
  }
</script>

<Dialog open {...steps[view]} busy={submit.busy} error={submit.error} {onclose}>
  {#if view === 'details'}
    <MemberDetails {peer} />
    {#if session.can('admin') && peer.state !== 'removed'}
      <div class="row">
        <button class="button" type="button" onclick={startRename}>Rename</button>
        {#if peer.state !== 'this node'}
          <button class="button danger" type="button" onclick={() => (view = 'remove')}>Remove from cluster</button>
        {/if}
      </div>
    {/if}
  {:else if view === 'rename'}
    <div {@attach autofocus}>
      <Field label="Name" bind:value={name} hint="Every site will show the new name." required />
    </div>
  {:else if view === 'removed'}
    <div tabindex="-1" {@attach autofocus}><Notice tone="warn">{sentence(warning)}</Notice></div>
  {:else}
    <p tabindex="-1" {@attach autofocus}>
      This cannot be undone: the node's key can never be a member again. Its replicated events stay searchable. To bring
      the machine back, start it with an empty data directory and a new invitation.
    </p>
    {#if isUnreachable(peer)}
      <Notice tone="warn">{peer.name} is unreachable. Events that only it holds will not be replicated.</Notice>
    {:else}
      <Checkbox
        label="Remove at once, as for a stolen machine"
        bind:checked={atOnce}
        hint="Otherwise the site first hands over the events that only it holds."
      />
    {/if}
    <Field label="Reason" bind:value={reason} hint="Optional. Kept in the audit log." />
  {/if}
</Dialog>
