<!-- Asks for a one-time code, a recovery code or a passkey. -->
<script lang="ts">
  import { Field, Icon } from '#lib/ui/index.ts';
  import type { Credentials } from './credentials.svelte';
  import { autofocus } from '#lib/ui/focus.ts';
  import { passkeysSupported } from './passkey';

  let { credentials = $bindable(), onpasskey }: { credentials: Credentials; onpasskey: () => void } = $props();
  const totp = $derived(credentials.challenge?.totp);
</script>

<div class="stack" {@attach autofocus}>
  {#if credentials.challenge?.passkey && passkeysSupported()}
    <button class="button" type="button" onclick={onpasskey}><Icon name="key" />Use a passkey</button>
  {/if}
  <Field
    label={totp ? 'One-time code' : 'Recovery code'}
    hint={totp ? 'The six digits from your authenticator app, or a recovery code.' : 'Each recovery code works once.'}
    bind:value={credentials.code}
    autocomplete="one-time-code"
    autocapitalize="off"
    spellcheck={false}
    mono
    required
  />
</div>
