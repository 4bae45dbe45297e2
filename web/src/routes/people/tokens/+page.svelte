<!-- People: the API tokens that programs use. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { href } from '#lib/nav.ts';
  import { watchList, type Token } from '#lib/people/api.ts';
  import GrantSummary from '#lib/people/GrantSummary.svelte';
  import SecretDialog from '#lib/people/SecretDialog.svelte';
  import TokenDialog from '#lib/people/TokenDialog.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Checkbox, confirm, Empty, Icon, Loaded, Page, Status, Table, Time, toast } from '#lib/ui/index.ts';

  const COLUMNS = [
    'Token',
    'Role',
    'Created',
    'Expires',
    'Last used here',
    'Status',
    { label: 'Actions', hidden: true },
  ];
  const STATES = { good: 'Active', expired: 'Expired', revoked: 'Revoked' };

  const tokens = watchList('tokens');
  let showAll = $state(false);
  let creating = $state(false);
  let created = $state.raw<Token>();
  const rows = $derived(tokens.data?.filter(({ state }) => showAll || state === 'good') ?? []);

  function oncreated(token: Token) {
    creating = false;
    created = token;
    void tokens.reload();
  }

  async function revoke({ id, name }: Token) {
    const message = 'Programs that use it lose access at once, on every connected node. This cannot be undone.';
    if (!(await confirm({ title: `Revoke ${name}?`, message, action: 'Revoke', danger: true }))) return;
    await api.delete(`/v1/tokens/${id}`).then(() => toast(`Revoked ${name}`), toast.error);
    await tokens.reload();
  }
</script>

<Page title="API tokens">
  {#snippet actions()}
    <!-- The first token ends anonymous access, which would lock this browser out. -->
    {#if tokens.data && !session.open}
      <Checkbox label="Show expired and revoked" bind:checked={showAll} />
      <button class="button primary" type="button" onclick={() => (creating = true)}>
        <Icon name="plus" />Create a token
      </button>
    {/if}
  {/snippet}
  <Loaded resource={tokens}>
    <Card flush>
      {#if rows.length}
        <Table label="API tokens" columns={COLUMNS} {rows} key={(token) => token.id}>
          {#snippet row(token)}
            <th scope="row">{token.name}</th>
            <td>
              <GrantSummary grant={token} />
              {#if token.writable?.length}<div class="muted">writes {token.writable.join(', ')}</div>{/if}
            </td>
            <td><Time value={token.created} format="date" /></td>
            <td>
              {#if token.expires}<Time value={token.expires} format="date" />{:else}Never{/if}
            </td>
            <td>
              {#if token.last_used}<Time value={token.last_used} format="ago" />{:else}–{/if}
            </td>
            <td><Status tone={token.state === 'good' ? 'good' : 'neutral'}>{STATES[token.state]}</Status></td>
            <td>
              {#if token.state === 'good'}
                <button class="button ghost danger" type="button" onclick={() => revoke(token)}>
                  Revoke<span class="sr-only">&nbsp;{token.name}</span>
                </button>
              {/if}
            </td>
          {/snippet}
        </Table>
      {:else if session.open}
        <Empty title="No tokens yet"><a href={href('/setup')}>Create the administrator</a> first.</Empty>
      {:else}
        <Empty title="No active tokens">Create one for each program that sends or reads events.</Empty>
      {/if}
    </Card>
    {#if !session.open && !tokens.data?.some(({ role, state }) => role === 'admin' && state === 'good')}
      <p class="note">
        Keep one admin token in a safe place: it is the only way back in if all administrators lose their passwords.
      </p>
    {/if}
  </Loaded>
</Page>

{#if creating}
  <TokenDialog {oncreated} onclose={() => (creating = false)} />
{:else if created?.secret}
  <SecretDialog
    title="Token {created.name}"
    label="token"
    secret={created.secret}
    onclose={() => (created = undefined)}
  >
    Send it as <code>Authorization: Bearer TOKEN</code>, or as the password of basic authentication.
    {#if created.warning}Warning: {created.warning}{/if}
  </SecretDialog>
{/if}
