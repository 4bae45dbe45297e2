<!-- Registers a passkey as a second factor. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { createPasskey } from '#lib/auth/passkey.ts';
  import { Field } from '#lib/ui/index.ts';
  import VerifyDialog from './VerifyDialog.svelte';

  let { ondone, onclose }: { ondone: (answer: { recovery_codes?: string[] }) => void; onclose: () => void } = $props();
  let label = $state('');

  async function register(options: PublicKeyCredentialCreationOptionsJSON) {
    const credential = await createPasskey(options);
    ondone(await api.post('/v1/account/passkeys', { credential, label }, { keep401: true }));
  }
</script>

<VerifyDialog
  title="Add a passkey"
  submitLabel="Continue"
  path="/v1/account/passkeys/options"
  onverified={register}
  {onclose}
>
  <Field
    label="Passkey name"
    hint="To recognize it later, such as “Laptop”."
    maxlength={64}
    autocomplete="off"
    required
    bind:value={label}
  />
</VerifyDialog>
