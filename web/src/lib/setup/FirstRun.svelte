<!-- The choice on a node without accounts: create the administrator, or join a cluster and use its accounts. -->
<script lang="ts">
  import { page } from '$app/state';
  import { session } from '#lib/session.svelte.ts';
  import { Field, Tabs } from '#lib/ui/index.ts';
  import CreateAdmin from './CreateAdmin.svelte';
  import JoinCluster from './JoinCluster.svelte';

  type Props = { canJoin: boolean; onsignedin: () => Promise<void>; onjoined: (member: string) => void };
  let { canJoin, onsignedin, onjoined }: Props = $props();

  const MODES = [
    { id: 'new', label: 'New cluster' },
    { id: 'join', label: 'Join a cluster' },
  ];
  let mode = $state('new');
  let secret = $state(new URLSearchParams(page.url.hash.slice(1)).get('code') ?? '');
  const options = $derived({
    keep401: true,
    headers: session.open ? undefined : { Authorization: `Bearer ${secret.trim()}` },
  });
</script>

{#snippet authorization()}
  {#if !session.open}
    <Field
      label={session.state?.has_tokens ? 'Admin token' : 'Setup code'}
      hint={session.state?.has_tokens
        ? 'This cluster already uses API tokens. Paste one with the role admin.'
        : '“vigil up” prints it when the node starts. It is valid for an hour.'}
      type="password"
      autocomplete="off"
      bind:value={secret}
      required
    />
  {/if}
{/snippet}

{#if canJoin}<Tabs label="How to start" tabs={MODES} bind:value={mode} />{/if}
{#if canJoin && mode === 'join'}
  <JoinCluster {options} {onjoined}>
    <p>This node will exchange events with the other nodes, and you sign in with your account from there.</p>
    {@render authorization()}
  </JoinCluster>
{:else}
  <CreateAdmin {options} {onsignedin}>
    {#if session.open}<p>
        Until now, every program on this machine may do everything. Afterwards people sign in and programs need a token.
      </p>{/if}
    {@render authorization()}
  </CreateAdmin>
{/if}
