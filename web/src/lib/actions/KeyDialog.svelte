<!-- Makes a passkey for approvals, and shows its lines for the executor's file. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { passkeysSupported } from '#lib/auth/passkey.ts';
  import { session } from '#lib/session.svelte.ts';
  import { CodeBlock, Dialog, Field } from '#lib/ui/index.ts';
  import { newPasskey } from './signing';

  let { open = $bindable() }: { open: boolean } = $props();

  let name = $state(session.user?.name ?? '');
  let lines = $state('');
  const create = action(async () => (lines = await newPasskey(name.trim())));
</script>

<Dialog
  bind:open
  title="Become an approver"
  submitLabel="Create passkey"
  onsubmit={passkeysSupported() && !lines ? () => create.run() : undefined}
  busy={create.busy}
  error={create.error}
>
  {#if lines}
    <p role="status">Have these lines added to the executor's file on each host. Vigil does not store them.</p>
    <CodeBlock code={lines} label="the lines" />
  {:else}
    <p>
      An approval is a signature by your own key. Create a passkey here, or a key file with <code>
        vigil act key new FILE
      </code>. A passkey needs HTTPS and a host name, and works only at this address.
    </p>
    <Field label="Login name" bind:value={name} required readonly={Boolean(session.user)} />
  {/if}
</Dialog>
