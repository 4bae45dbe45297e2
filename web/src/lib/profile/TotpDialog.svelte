<!-- Sets up an authenticator app. Nothing changes until its first code is confirmed. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type { TotpOffer } from '#lib/auth/credentials.svelte.ts';
  import TotpEnrollment from '#lib/auth/TotpEnrollment.svelte';
  import { Dialog } from '#lib/ui/index.ts';
  import VerifyDialog from './VerifyDialog.svelte';

  let { ondone, onclose }: { ondone: (answer: { recovery_codes?: string[] }) => void; onclose: () => void } = $props();

  const title = 'Set up an authenticator app';
  let offer = $state.raw<TotpOffer>();
  let code = $state('');

  const enable = action(async () => ondone(await api.post('/v1/account/totp/confirm', { code }, { keep401: true })));
</script>

{#if offer}
  <Dialog open {title} submitLabel="Turn on" onsubmit={enable.run} busy={enable.busy} error={enable.error} {onclose}>
    <TotpEnrollment {offer} bind:code />
  </Dialog>
{:else}
  <VerifyDialog
    {title}
    submitLabel="Continue"
    path="/v1/account/totp"
    onverified={(answer: TotpOffer) => (offer = answer)}
    {onclose}
  >
    <p>Next you get a QR code to scan.</p>
  </VerifyDialog>
{/if}
