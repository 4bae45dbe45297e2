<!-- Has the node contact each configured identity provider, and shows what it found. -->
<script lang="ts" module>
  export const METHODS = { oidc: 'OpenID Connect', ldap: 'LDAP', certificate: 'Client certificates' };
  export type Method = keyof typeof METHODS;
</script>

<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { ErrorMessage, Field, Status } from '#lib/ui/index.ts';

  let { ldap }: { ldap: boolean } = $props();

  let user = $state('');
  let checks = $state.raw<Api.SsoCheck[]>([]);

  const test = action(async () => {
    checks = [];
    ({ checks } = await api.post<Api.SsoReport>('/v1/sso/test', { ldap_user: user.trim() || undefined }));
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void test.run();
  }
</script>

<form class="stack" {onsubmit}>
  <p>The node contacts each provider with its settings. This signs nobody in.</p>
  {#if ldap}
    <Field
      label="LDAP user (optional)"
      hint="Looks them up and lists their groups."
      autocomplete="off"
      bind:value={user}
    />
  {/if}
  <button class="button primary" aria-disabled={test.busy}>Test</button>
  <ErrorMessage error={test.error} />
  <div class="stack" role="status">
    {#if test.busy}Testing…{/if}
    {#each checks as { method, ok, detail, warnings = [] }, at (at)}
      <div>
        <Status tone={ok ? 'good' : 'bad'}>{METHODS[method]} {ok ? 'works' : 'failed'}</Status>
        <p><code>{detail}</code></p>
        {#each warnings as warning (warning)}<p><Status tone="warn">Warning</Status> <code>{warning}</code></p>{/each}
      </div>
    {/each}
  </div>
</form>
