<!-- People: groups, which give their members a role. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { plural } from '#lib/format.ts';
  import { watchList, type Group } from '#lib/people/api.ts';
  import GrantSummary from '#lib/people/GrantSummary.svelte';
  import GroupDialog from '#lib/people/GroupDialog.svelte';
  import { Card, confirm, Empty, Icon, Loaded, Page, Table, toast } from '#lib/ui/index.ts';

  const COLUMNS = ['Group', 'Role', 'Members', 'Single sign-on groups', { label: 'Actions', hidden: true }];

  const groups = watchList('groups');
  const users = watchList('users');
  const accounts = $derived(users.data?.filter(({ state }) => state !== 'erased') ?? []);
  let editing = $state.raw<{ group?: Group }>();

  const memberNames = ({ members }: Group) =>
    accounts.flatMap(({ id, name }) => (members.includes(id) ? name || id : []));

  async function saved() {
    await groups.reload();
    editing = undefined;
    toast('Group saved');
  }

  async function remove({ id, name, members, external }: Group) {
    const mapped = external.length ? ' and everybody in its single sign-on groups' : '';
    const message = `Its role is taken from ${plural(members.length, 'member')}${mapped} at once.`;
    if (!(await confirm({ title: `Delete ${name}?`, message, action: 'Delete', danger: true }))) return;
    await api.delete(`/v1/groups/${id}`).then(() => toast(`Deleted ${name}`), toast.error);
    await groups.reload();
  }
</script>

<Page title="Groups">
  {#snippet actions()}
    {#if users.data && groups.data}
      <button class="button primary" type="button" onclick={() => (editing = {})}>
        <Icon name="plus" />Create a group
      </button>
    {/if}
  {/snippet}
  <Loaded resource={groups}>
    {#snippet children(rows)}
      <Card flush>
        {#if rows.length}
          <Table label="Groups" columns={COLUMNS} {rows} key={(group) => group.id}>
            {#snippet row(group)}
              <th scope="row">{group.name}</th>
              <td><GrantSummary grant={group.grant} /></td>
              <td>{memberNames(group).join(', ') || '–'}</td>
              <td>
                {#each group.external as name, index (index)}<div><code>{name}</code></div>{:else}–{/each}
              </td>
              <td>
                <div class="row">
                  <button
                    class="button ghost"
                    type="button"
                    disabled={!users.data}
                    onclick={() => (editing = { group })}
                  >
                    <Icon name="edit" />Edit<span class="sr-only">&nbsp;{group.name}</span>
                  </button>
                  <button class="button ghost danger" type="button" onclick={() => remove(group)}>
                    Delete<span class="sr-only">&nbsp;{group.name}</span>
                  </button>
                </div>
              </td>
            {/snippet}
          </Table>
        {:else}
          <Empty title="No groups yet">
            Create one to give a team a role, or to let people in through single sign-on.
          </Empty>
        {/if}
      </Card>
    {/snippet}
  </Loaded>
</Page>

{#if editing}
  <GroupDialog
    group={editing.group}
    taken={groups.data?.map(({ name }) => name) ?? []}
    users={accounts}
    onsaved={saved}
    onclose={() => (editing = undefined)}
  />
{/if}
