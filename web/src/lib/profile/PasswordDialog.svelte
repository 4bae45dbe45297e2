<!-- Changes the user's own password. -->
<script lang="ts">
  import NewPassword from '#lib/auth/NewPassword.svelte';
  import VerifyDialog from './VerifyDialog.svelte';

  let { ondone, onclose }: { ondone: (answer: { recovery_codes?: string[] }) => void; onclose: () => void } = $props();
  let password = $state('');
</script>

<VerifyDialog
  title="Change password"
  submitLabel="Change password"
  path="/v1/account/password"
  body={{ new_password: password }}
  onverified={ondone}
  {onclose}
>
  <NewPassword label="New password" bind:value={password} />
  <p>All your other sessions end.</p>
</VerifyDialog>
