<!-- Creates or edits a group: its role, its members and the provider's groups that map to it. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { Dialog, Field } from '#lib/ui/index.ts';
  import { untrack } from 'svelte';
  import type { Group, User } from './api';
  import Choices from './Choices.svelte';
  import { toDraft, toRequest } from './grant';
  import GrantFields from './GrantFields.svelte';

  type Props = { group?: Group; taken: string[]; users: User[]; onsaved: () => Promise<unknown>; onclose: () => void };
  let { group, taken, users, onsaved, onclose }: Props = $props();

  const before = untrack(() => group);
  let name = $state('');
  let grant = $state(before ? toDraft(before.grant) : toDraft(null, 'reader'));
  let external = $state(before?.external.join('\n') ?? '');
  let members = $state(before?.members ?? []);
  let id = before?.id;

  const save = action(async () => {
    // The API would replace the existing group.
    if (!id && taken.includes(name)) throw new Error(`There is already a group called ${name}`);
    const body = { ...toRequest(grant), external: external.split('\n').flatMap((line) => line.trim() || []) };
    ({ id } = await api.put<Group>(`/v1/groups/${id ?? encodeURIComponent(name)}`, body));
    for (const user of members.filter((user) => !before?.members.includes(user))) {
      await api.put(`/v1/groups/${id}/members/${user}`);
    }
    for (const user of before?.members.filter((user) => !members.includes(user)) ?? []) {
      await api.delete(`/v1/groups/${id}/members/${user}`);
    }
    await onsaved();
  });
</script>

<Dialog
  open
  wide
  title={before ? `Edit ${before.name}` : 'Create a group'}
  onsubmit={save.run}
  busy={save.busy}
  error={save.error}
  {onclose}
>
  <div class="halves">
    <div class="stack">
      {#if !before}
        <Field
          label="Name"
          hint="Letters, digits, “-”, “_” and “.”. It cannot be changed."
          pattern="[A-Za-z0-9][\w.\-]*"
          maxlength={63}
          autocomplete="off"
          required
          bind:value={name}
        />
      {/if}
      <GrantFields bind:draft={grant} none="Members may sign in, but get no access through this group." />
    </div>
    <div class="stack">
      <Choices
        legend="Members"
        options={users.map(({ id, name }) => ({ value: id, label: name || id }))}
        bind:chosen={members}
      />
      <Field
        label="Single sign-on groups (optional)"
        hint="One per line; for LDAP the whole DN. Their members join at sign-in. “*” matches everybody the provider accepts."
        multiline
        rows={2}
        mono
        bind:value={external}
      />
    </div>
  </div>
</Dialog>

<style>
  .halves {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 320px), 1fr));
    gap: var(--s3) var(--s6);
  }
</style>
