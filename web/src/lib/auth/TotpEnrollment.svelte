<!-- Hands a new TOTP secret to an authenticator app and asks for its first code. -->
<script lang="ts">
  import { CodeBlock, Field, QrCode } from '#lib/ui/index.ts';
  import type { TotpOffer } from './credentials.svelte';
  import { autofocus } from '#lib/ui/focus.ts';

  let { offer, code = $bindable() }: { offer: TotpOffer; code: string } = $props();
</script>

<div class="stack">
  <p tabindex="-1" {@attach autofocus}>Scan the QR code with an authenticator app, or enter the key by hand.</p>
  <QrCode text={offer.uri} label="QR code for an authenticator app" />
  <CodeBlock code={offer.secret} label="Setup key" />
  <Field
    label="One-time code"
    hint="The six digits that the app shows now."
    bind:value={code}
    autocomplete="one-time-code"
    inputmode="numeric"
    mono
    required
  />
</div>
