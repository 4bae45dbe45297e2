<!-- Offers an administrator's token while there is none: without one, recovery needs a shell on a node. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { CodeBlock, ErrorMessage, Notice } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';

  let { user }: { user: string } = $props();

  const listed = resource((signal) => api.get<Api.Tokens>('/v1/tokens', { signal }));
  const isMissing = $derived(listed.data?.tokens.every(({ role, state }) => role !== 'admin' || state !== 'good'));
  let secret = $state<string>();

  const create = action(async () => {
    ({ secret } = await api.post<Api.TokenStatus>('/v1/tokens', { name: 'rescue', role: 'admin' }));
  });
</script>

{#if secret}
  <p tabindex="-1" {@attach autofocus}>
    <strong>Store the rescue token in a safe place now: it is not shown again.</strong> It can do everything, and never expires.
  </p>
  <CodeBlock code={secret} label="rescue token" />
  <p>If you are locked out, set <code>VIGIL_TOKEN</code> to it and run <code>vigil user reset {user}</code>.</p>
{:else if isMissing}
  <Notice tone="warn">
    <p>
      If the last administrator loses their password or second factor, a rescue token is the way back in. Without one,
      it takes <code>vigil user recover</code> on a node's machine.
    </p>
    <button class="button" type="button" aria-disabled={create.busy} onclick={create.run}>Create rescue token</button>
  </Notice>
{/if}
<ErrorMessage error={create.error ?? listed.error} />
