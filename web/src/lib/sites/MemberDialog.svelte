<!-- A member's details, and the forms to rename it, change its role or remove it. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { sentence } from '#lib/format.ts';
  import Rotation from '#lib/secrets/Rotation.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Checkbox, Dialog, Field, Notice, toast } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';
  import MemberDetails from './MemberDetails.svelte';
  import { isUnreachable, peerPath, type Peer } from './peers';
  import RoleFields from './RoleFields.svelte';
  import { roleForm, roleRequest, type RoleForm } from './roles';

  type Props = { peer: Peer; members: Peer[]; onchange: () => Promise<void>; onclose: () => void };
  let { peer, members, onchange, onclose }: Props = $props();

  let view = $state<'details' | 'rename' | 'role' | 'remove' | 'removed' | 'restricted'>('details');
  let name = $state('');
  let role = $state<RoleForm>();
  let reason = $state('');
  let atOnce = $state(false);
  let stolen = $state(false);
  /** What the removal has lost. */
  let warning = $state('');
  let secretsToRotate = $state<string[]>([]);

  /** Makes a change, which returns what to tell the user. */
  const submit = action(async (change: () => Promise<string>) => {
    toast(await change());
    // Rows may move, which drops the focus, so the dialog returns it only afterwards.
    await onchange();
    if (warning || secretsToRotate.length) view = view === 'role' ? 'restricted' : 'removed';
    else onclose();
  });

  async function rename(): Promise<string> {
    await api.post(peerPath(peer, 'rename'), { name: name.trim() });
    return `Renamed to ${name.trim()}`;
  }

  async function changeRole(): Promise<string> {
    const changed = await api.put<Peer>(peerPath(peer, 'role'), role && roleRequest(role));
    secretsToRotate = changed.secrets_to_rotate ?? [];
    return `${changed.name} is a ${changed.role} member`;
  }

  async function remove(): Promise<string> {
    const message = `Removed ${peer.name}`;
    const params = { reason, now: String(atOnce), stolen: String(stolen) };
    const removed = await api.delete<Api.RemovedPeer>(peerPath(peer), { params });
    warning = removed.warning ?? '';
    secretsToRotate = removed.secrets_to_rotate ?? [];
    return message;
  }

  const steps = $derived({
    details: { title: peer.name, wide: true },
    rename: { title: `Rename ${peer.name}`, submitLabel: 'Rename', onsubmit: () => submit.run(rename) },
    role: { title: `Role of ${peer.name}`, onsubmit: () => submit.run(changeRole) },
    remove: {
      title: `Remove ${peer.name}?`,
      submitLabel: 'Remove permanently',
      onsubmit: () => submit.run(remove),
      danger: true,
    },
    restricted: { title: `Restricted ${peer.name}` },
    removed: { title: `Removed ${peer.name}` },
  });

  function startRename() {
    name = peer.name;
    view = 'rename';
  }

  function startRoleChange() {
    role = roleForm(peer);
    view = 'role';
  }
</script>

<Dialog open {...steps[view]} busy={submit.busy} error={submit.error} {onclose}>
  {#if view === 'details'}
    <MemberDetails {peer} />
    {#if session.can('admin') && peer.state !== 'removed'}
      <div class="row">
        <button class="button" type="button" onclick={startRename}>Rename</button>
        {#if peer.state !== 'this node'}
          <button class="button" type="button" onclick={startRoleChange}>Change role</button>
          <button class="button danger" type="button" onclick={() => (view = 'remove')}>Remove from cluster</button>
        {/if}
      </div>
    {/if}
  {:else if view === 'rename'}
    <div {@attach autofocus}>
      <Field label="Name" bind:value={name} hint="Every node will show the new name." required />
    </div>
  {:else if view === 'role' && role}
    <RoleFields
      bind:form={role}
      otherSites={members.filter(({ node }) => node !== peer.node).map((site) => site.name)}
    />
  {:else if view === 'removed' || view === 'restricted'}
    <div class="stack" tabindex="-1" {@attach autofocus}>
      {#if warning}<Notice tone="warn">{sentence(warning)}</Notice>{/if}
      {#if secretsToRotate.length}<Rotation names={secretsToRotate} />{/if}
    </div>
  {:else}
    <p tabindex="-1" {@attach autofocus}>
      This cannot be undone: the node's key can never be a member again. Its replicated events stay searchable. To bring
      the machine back, start it with an empty data directory and a new invitation.
    </p>
    {#if isUnreachable(peer)}
      <Notice tone="warn">{peer.name} is unreachable. Events that only it holds will not be replicated.</Notice>
    {/if}
    <Checkbox
      label="Remove at once"
      bind:checked={atOnce}
      hint="The cluster loses the events that only this node holds. Otherwise the node must hand them over first."
    />
    <Checkbox
      label="Its key was stolen"
      bind:checked={stolen}
      hint="Removes it at once, and hides on every node those of its events that have not arrived here."
    />
    <Field label="Reason" bind:value={reason} hint="Optional. Kept in the audit log." />
  {/if}
</Dialog>
