<!-- People: all accounts, with invitations and password resets. -->
<script lang="ts">
  import { absoluteUrl, api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { href } from '#lib/nav.ts';
  import { watchList, type User } from '#lib/people/api.ts';
  import GrantSummary from '#lib/people/GrantSummary.svelte';
  import ResetDialog from '#lib/people/ResetDialog.svelte';
  import SecretDialog from '#lib/people/SecretDialog.svelte';
  import UserActions from '#lib/people/UserActions.svelte';
  import UserDialog from '#lib/people/UserDialog.svelte';
  import Sessions from '#lib/profile/Sessions.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Dialog, Empty, Field, Icon, Loaded, Page, Status, Table, Time, toast } from '#lib/ui/index.ts';

  const COLUMNS = ['User', 'Own role', 'Groups', 'Provider', 'Status', { label: 'Actions', hidden: true }];
  const STATES = { active: 'Active', disabled: 'Disabled', erased: 'Erased', unreadable: 'Unreadable on this node' };
  /** Short lists need no filter. */
  const FILTER_FROM = 10;

  const users = watchList('users');
  const groups = watchList('groups');
  let filter = $state('');
  let dialog = $state.raw<
    | { kind: 'edit'; user?: User }
    | { kind: 'reset' | 'sessions'; user: User }
    | { kind: 'invitation'; user: User; link: string; expires: string }
  >();

  const accounts = $derived(users.data?.filter(({ state }) => state !== 'erased') ?? []);
  const shown = $derived(
    accounts.filter((user) =>
      [user.name, user.full_name, user.email, ...user.groups]
        .join('\n')
        .toLowerCase()
        .includes(filter.trim().toLowerCase()),
    ),
  );
  const reload = () => Promise.all([users.reload(), groups.reload()]);
  const onclose = () => (dialog = undefined);

  async function invite(user: User, remove_second_factors = false) {
    const path = `/v1/users/${user.id}/invitation`;
    const { invitation, expires } = await api.post<Api.NewInvitation>(path, {
      remove_second_factors,
    });
    const root = session.state?.public_url ?? absoluteUrl('');
    dialog = { kind: 'invitation', user, link: `${root}/login/invitation#${invitation}`, expires };
  }

  async function saved(user: User, isNew: boolean) {
    await reload();
    if (isNew) return invite(user);
    onclose();
    toast(`Saved ${user.name}`);
    if (user.id === session.user?.id) await session.refresh();
  }
</script>

<Page title="Accounts">
  {#snippet actions()}
    {#if groups.data && accounts.length}
      <button class="button primary" type="button" onclick={() => (dialog = { kind: 'edit' })}>
        <Icon name="plus" />Invite a user
      </button>
    {/if}
  {/snippet}
  <Loaded resource={users}>
    {#if accounts.length >= FILTER_FROM || filter}
      <Field label="Filter by name, email or group" type="search" bind:value={filter} />
    {/if}
    <Card flush>
      {#if !accounts.length}
        <Empty title="No accounts yet"><a href={href('/setup')}>Create the administrator</a> first.</Empty>
      {:else if !shown.length}
        <Empty title="No account matches">Shorten or clear the filter.</Empty>
      {:else}
        <Table label="Accounts" columns={COLUMNS} rows={shown} key={(user) => user.id}>
          {#snippet row(user)}
            <th scope="row">
              {user.name || user.id}
              {#if user.id === session.user?.id}<span class="badge">you</span>{/if}
              <span class="details note">{[user.full_name, user.email].filter(Boolean).join(' · ')}</span>
            </th>
            <td><GrantSummary grant={user.grant} /></td>
            <td>{user.groups.join(', ') || '–'}</td>
            <td>{user.provider === 'local' ? 'Local' : user.provider}</td>
            <td><Status tone={user.state === 'active' ? 'good' : 'warn'}>{STATES[user.state]}</Status></td>
            <td>
              <div class="row">
                <button
                  class="button ghost"
                  type="button"
                  disabled={!groups.data}
                  onclick={() => (dialog = { kind: 'edit', user })}
                >
                  <Icon name="edit" />Edit<span class="sr-only">&nbsp;{user.name}</span>
                </button>
                <UserActions
                  {user}
                  onreset={() => (dialog = { kind: 'reset', user })}
                  onsessions={() => (dialog = { kind: 'sessions', user })}
                  onchanged={reload}
                />
              </div>
            </td>
          {/snippet}
        </Table>
      {/if}
    </Card>
    <p class="note">
      Accounts work on every node. A node that is cut off learns of a change when it reconnects. See
      <a href={href('/search', { class: 'audit', q: 'event.action:user.*', from: '-7d' })}>
        sign-ins and changes in the audit log
      </a>.
    </p>
  </Loaded>
</Page>

{#if dialog?.kind === 'edit'}
  <UserDialog user={dialog.user} groups={groups.data ?? []} onsaved={saved} {onclose} />
{:else if dialog?.kind === 'reset'}
  {const { user } = $derived(dialog)}
  <ResetDialog name={user.name} onreset={(removeFactors) => invite(user, removeFactors)} {onclose} />
{:else if dialog?.kind === 'sessions'}
  <Dialog open title="Sessions of {dialog.user.name}" {onclose}>
    <Sessions path="/v1/users/{dialog.user.id}/sessions" />
  </Dialog>
{:else if dialog?.kind === 'invitation'}
  <SecretDialog title="Invitation for {dialog.user.name}" label="invitation link" secret={dialog.link} {onclose}>
    Vigil sends no email: pass the link on privately. It works once, until <Time value={dialog.expires} zoned />.
  </SecretDialog>
{/if}

<style>
  .details {
    display: block;
    font-weight: 400;
    overflow-wrap: anywhere;
  }
</style>
