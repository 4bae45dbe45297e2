<!-- Creates an account, or edits its profile, role and groups. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { Dialog, Field, toast } from '#lib/ui/index.ts';
  import { untrack } from 'svelte';
  import type { Group, User } from './api';
  import Choices from './Choices.svelte';
  import { toDraft, toRequest } from './grant';
  import GrantFields from './GrantFields.svelte';

  type Props = {
    user?: User;
    groups: Group[];
    onsaved: (user: User, isNew: boolean) => Promise<unknown>;
    onclose: () => void;
  };
  let { user, groups, onsaved, onclose }: Props = $props();

  const existing = untrack(() => user);
  // Only what differs from this is sent, so that a concurrent change to anything else is kept.
  const before = untrack(() => ({
    profile: { name: user?.name ?? '', full_name: user?.full_name ?? '', email: user?.email ?? '' },
    grant: user ? toDraft(user.grant) : toDraft(null, 'reader'),
    groups: groups.filter(({ members }) => user && members.includes(user.id)).map(({ id }) => id),
  }));
  let draft = $state(structuredClone(before));
  const changed = (part: 'profile' | 'grant') => JSON.stringify(draft[part]) !== JSON.stringify(before[part]);

  async function update({ id }: User) {
    if (changed('profile')) {
      const { warning } = await api.post<User>(`/v1/users/${id}/profile`, draft.profile);
      if (warning) toast(warning);
    }
    // Additions come first, so that administrators who move their own role to a group keep it throughout.
    for (const group of draft.groups.filter((group) => !before.groups.includes(group))) {
      await api.put(`/v1/groups/${group}/members/${id}`);
    }
    if (changed('grant')) await api.post(`/v1/users/${id}/role`, toRequest(draft.grant));
    for (const group of before.groups.filter((group) => !draft.groups.includes(group))) {
      await api.delete(`/v1/groups/${group}/members/${id}`);
    }
  }

  const create = () =>
    api.post<User>('/v1/users', { ...draft.profile, ...toRequest(draft.grant), groups: draft.groups });

  const save = action(async () => {
    if (existing) await update(existing);
    await onsaved(existing ?? (await create()), !existing);
  });
</script>

<Dialog
  open
  title={user ? `Edit ${user.name}` : 'Invite a user'}
  submitLabel={user ? 'Save' : 'Create invitation'}
  onsubmit={save.run}
  busy={save.busy}
  error={save.error}
  {onclose}
>
  {#if !user || user.provider === 'local'}
    <Field label="User name" bind:value={draft.profile.name} autocomplete="off" autocapitalize="off" required />
    <Field label="Full name (optional)" bind:value={draft.profile.full_name} autocomplete="off" />
    <Field label="Email (optional)" type="email" bind:value={draft.profile.email} autocomplete="off" />
  {:else}
    <p>The name, email address and mapped groups of this account come from {user.provider} at each sign-in.</p>
  {/if}
  <GrantFields bind:draft={draft.grant} none="The user has only the roles of their groups." />
  <Choices
    legend="Groups"
    options={groups.map(({ id, name }) => ({ value: id, label: name }))}
    bind:chosen={draft.groups}
  />
</Dialog>
