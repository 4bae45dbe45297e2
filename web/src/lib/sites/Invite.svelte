<!-- Creates a one-time ticket for a new node and shows it as a command and a QR code. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { Card, CodeBlock, CopyButton, Dialog, Field, QrCode, Time } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';
  import { ROLES } from './roles';

  const LIFETIMES = [
    { value: '900', label: '15 minutes' },
    { value: '3600', label: '1 hour' },
    { value: '86400', label: '24 hours' },
  ];
  const PROFILES = [
    { value: 'full', label: 'Full: replicates all that its role may read' },
    { value: 'edge', label: 'Edge: only sends its own events' },
  ];

  let open = $state(false);
  let name = $state('');
  let lifetime = $state('3600');
  let profile = $state('full');
  /** It follows the profile until the user chooses. */
  let chosenRole = $state<string>();
  const role = $derived(chosenRole ?? (profile === 'edge' ? 'restricted' : 'full'));
  let invitation = $state<Api.Invite>();

  const create = action(async () => {
    invitation = await api.post<Api.Invite>('/v1/invites', {
      name: name.trim(),
      for_s: Number(lifetime),
      profile,
      restricted: role === 'restricted',
    });
  });

  function start() {
    create.reset();
    name = '';
    invitation = undefined;
    open = true;
  }
</script>

<Card title="Invite a node">
  <p>An invitation lets one node join this cluster. Start the new node with <code>vigil up</code> first.</p>
  <div><button class="button" type="button" onclick={start}>Create invitation</button></div>
</Card>

<Dialog
  bind:open
  title="Invite a node"
  submitLabel="Create"
  onsubmit={invitation ? undefined : create.run}
  busy={create.busy}
  error={create.error}
>
  {#if invitation}
    <p tabindex="-1" {@attach autofocus}>
      Valid for one node until <Time value={invitation.expires} zoned />, and shown only once. Keep it secret: whoever
      has it can join as a {invitation.restricted ? 'restricted' : 'full'} member.
    </p>
    <div class="code"><QrCode text={invitation.ticket} label="QR code of the invitation ticket" /></div>
    <p>Run this on the new machine, or paste the ticket into its setup page:</p>
    <CodeBlock code="vigil join {invitation.ticket}" label="join command" />
    <div><CopyButton text={invitation.ticket} label="Copy ticket" /></div>
  {:else}
    <Field label="Node name" bind:value={name} hint="Optional. Without it the node keeps its own name." />
    <Field label="Profile" bind:value={profile} options={PROFILES} />
    <Field
      label="Role"
      bind:value={() => role, (value) => (chosenRole = value)}
      options={ROLES}
      hint="Restrict edge nodes, and every machine that others can get at."
    />
    <Field label="Valid for" bind:value={lifetime} options={LIFETIMES} />
  {/if}
</Dialog>

<style>
  .code {
    display: grid;
    justify-items: center;
  }
</style>
