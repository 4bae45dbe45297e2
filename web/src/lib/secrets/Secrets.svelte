<!-- The stored secrets, with the means to replace and erase them, and those of this node's file. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { session } from '#lib/session.svelte.ts';
  import { readable } from '#lib/sites/text.ts';
  import {
    Card,
    confirm,
    Dialog,
    ErrorMessage,
    Field,
    Loaded,
    Notice,
    Status,
    Table,
    Text,
    Time,
    toast,
  } from '#lib/ui/index.ts';
  import { secretRoute, watchSecrets } from './api';
  import Delegation from './Delegation.svelte';

  /** The hosts of each secret in this node's file. */
  let { declared }: { declared: Record<string, string[]> } = $props();

  const COLUMNS = ['Name', 'Goes only to', 'Entered', 'State', { label: 'Actions', hidden: true }];
  const list = watchSecrets();
  const ofFile = $derived(Object.entries(declared));
  let replacing = $state<string>();
  let value = $state('');
  /** What the last replacement has led to. */
  let consequences = $state<string[]>([]);

  const replace = action(async (name: string) => {
    consequences = (await api.put<Api.SecretChange>(secretRoute(name), { value: value.trim() })).warnings;
    close();
    toast(`Replaced ${name}`);
    await list.reload();
  });

  const erase = action(async ({ name, receivers }: Api.SecretStatus) => {
    const loss = receivers.length ? ` These receivers cannot send without it: ${receivers.join(', ')}.` : '';
    const message = `Its value is destroyed on all nodes.${loss}`;
    if (!(await confirm({ title: `Erase ${name}?`, message, action: 'Erase', danger: true }))) return;
    await api.delete(secretRoute(name));
    consequences = [];
    toast(`${name} is being erased on all nodes`);
    await list.reload();
  });

  function close() {
    replacing = undefined;
    value = '';
    replace.reset();
  }
</script>

{#snippet condition(secret: Api.SecretStatus)}
  {#if secret.exposed_to.length}
    <Status tone="warn">Replace it: known to <Text text={secret.exposed_to.join(', ')} /></Status>
  {:else if secret.overridden}
    <Status>Overridden by this node's file</Status>
  {:else if secret.refused_receivers.length}
    <Status tone="warn">Not valid for {secret.refused_receivers.join(', ')}</Status>
  {:else if secret.receivers.length}
    <Status tone="good">Used by {secret.receivers.join(', ')}</Status>
  {:else}
    <Status>Unused</Status>
  {/if}
{/snippet}

{#snippet storedRow(secret: Api.SecretStatus)}
  <th scope="row">{secret.name}</th>
  <td class="destination"><Text text={secret.destinations.join(', ')} /></td>
  <td><Time value={secret.entered} format="ago" /></td>
  <td>{@render condition(secret)}</td>
  <td>
    {#if session.can('admin')}
      {#if secret.receivers.length && !secret.overridden}
        <button
          class="button"
          type="button"
          aria-label="Replace {secret.name}"
          onclick={() => (replacing = secret.name)}
        >
          Replace
        </button>
      {/if}
      <button class="button danger" type="button" aria-label="Erase {secret.name}" onclick={() => erase.run(secret)}>
        Erase
      </button>
    {/if}
  </td>
{/snippet}

{#if list.error?.code !== 'restricted_member'}
  <Card title="Stored secrets">
    <Loaded resource={list}>
      {#snippet children(data)}
        {#if data?.secrets.length}
          <Table
            label="Stored secrets"
            columns={COLUMNS}
            rows={data.secrets}
            key={({ name }) => name}
            row={storedRow}
          />
          {#if !data.delegated}<Delegation />{/if}
        {:else}
          <p class="prose">
            The tokens and secret addresses that you enter for receivers are listed here, without their values.
          </p>
        {/if}
        {#each new Set([...(data?.warnings ?? []), ...consequences]) as warning (warning)}
          <Notice tone="warn">{readable(warning)}</Notice>
        {/each}
      {/snippet}
    </Loaded>
    {#if erase.error}<ErrorMessage error={erase.error} />{/if}
  </Card>
{/if}

{#if ofFile.length}
  <Card title="Secrets in this node's file">
    <Table label="Secrets" columns={['Name', 'Goes only to']} rows={ofFile} key={([name]) => name}>
      {#snippet row([name, hosts])}
        <th scope="row">{name}</th>
        <td>{hosts.join(', ')}</td>
      {/snippet}
    </Table>
  </Card>
{/if}

{#if replacing}
  {const name = $derived(replacing)}
  <Dialog
    open
    title="Replace {name}"
    submitLabel="Replace"
    onsubmit={() => replace.run(name)}
    busy={replace.busy}
    error={replace.error}
    onclose={close}
  >
    <Field
      label="New value"
      type="password"
      autocomplete="new-password"
      hint="The old value is destroyed on all nodes. Revoke it at its provider too."
      required
      bind:value
    />
  </Dialog>
{/if}

<style>
  .destination {
    overflow-wrap: anywhere;
  }
</style>
