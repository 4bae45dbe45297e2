<!-- A new password, entered twice. The form cannot be submitted while the two differ. -->
<script lang="ts">
  import { Field } from '#lib/ui/index.ts';

  let { value = $bindable(), label = 'Password' }: { value: string; label?: string } = $props();
  let repeated = $state('');

  const mustMatch = (input: HTMLInputElement) =>
    input.setCustomValidity(repeated === value ? '' : 'The two passwords differ.');
</script>

<Field
  {label}
  hint="12 characters or more."
  type="password"
  autocomplete="new-password"
  minlength={12}
  maxlength={256}
  required
  bind:value
/>
<Field
  label="Repeat {label.toLowerCase()}"
  type="password"
  autocomplete="new-password"
  required
  bind:value={repeated}
  {@attach mustMatch}
/>
