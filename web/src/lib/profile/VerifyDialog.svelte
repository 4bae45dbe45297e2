<!-- Posts a change of credentials, which the node accepts only with the current password and second factor. -->
<script lang="ts" generics="T">
  import { toApiError } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { Credentials } from '#lib/auth/credentials.svelte.ts';
  import SecondFactor from '#lib/auth/SecondFactor.svelte';
  import { Dialog, Field } from '#lib/ui/index.ts';
  import type { Snippet } from 'svelte';

  type Props = {
    title: string;
    submitLabel: string;
    danger?: boolean;
    path: string;
    body?: object;
    onverified: (answer: T) => unknown;
    onclose: () => void;
    children: Snippet;
  };
  let { path, body = {}, onverified, children, ...dialog }: Props = $props();

  let credentials = $state.raw(new Credentials());

  const send = action(async (withPasskey: boolean) => {
    const answer = await credentials.post<T>(path, body, withPasskey).catch((error: unknown) => {
      // The node words this for the sign-in page.
      const wrongPassword = toApiError(error).code === 'sign_in_failed';
      throw wrongPassword ? new Error('The current password is wrong') : error;
    });
    if (!answer) return;
    // The second factor is spent, so another attempt needs a new one.
    credentials.code = '';
    credentials.challenge = undefined;
    await onverified(answer);
  });
</script>

<Dialog open {...dialog} onsubmit={() => send.run(false)} busy={send.busy} error={send.error}>
  <Field
    label="Current password"
    type="password"
    autocomplete="current-password"
    required
    bind:value={credentials.password}
  />
  {@render children()}
  {#if credentials.challenge}<SecondFactor bind:credentials onpasskey={() => send.run(true)} />{/if}
</Dialog>
