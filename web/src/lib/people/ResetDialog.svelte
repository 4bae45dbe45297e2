<!-- Confirms a password reset, which replaces the password with a new invitation. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { Checkbox, Dialog } from '#lib/ui/index.ts';

  type Props = { name: string; onreset: (removeSecondFactors: boolean) => Promise<unknown>; onclose: () => void };
  let { name, onreset, onclose }: Props = $props();

  let removeSecondFactors = $state(false);
  const reset = action(() => onreset(removeSecondFactors));
</script>

<Dialog
  open
  title="Reset the password of {name}?"
  submitLabel="Reset password"
  danger
  onsubmit={reset.run}
  busy={reset.busy}
  error={reset.error}
  {onclose}
>
  <p>
    Their password, sessions and earlier invitations stop working. You get a link with which they choose a new password.
  </p>
  <Checkbox
    label="Also remove second factors"
    hint="Only if they have lost them: the link alone then gives access."
    bind:checked={removeSecondFactors}
  />
</Dialog>
