<!-- People: this node's single sign-on settings, their test, and the groups that they map to. -->
<script lang="ts">
  import { absoluteUrl, api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { href } from '#lib/nav.ts';
  import { watchList } from '#lib/people/api.ts';
  import GrantSummary from '#lib/people/GrantSummary.svelte';
  import SsoTest, { METHODS, type Method } from '#lib/people/SsoTest.svelte';
  import { session } from '#lib/session.svelte.ts';
  import ConfigDialog from '#lib/settings/ConfigDialog.svelte';
  import { SSO_METHODS } from '#lib/settings/templates.ts';
  import { Card, Empty, Loaded, Page } from '#lib/ui/index.ts';

  const settings = resource((signal) => api.get<Api.SsoSettings>('/v1/sso/settings', { signal }));
  const groups = watchList('groups');

  const configured = $derived((Object.keys(METHODS) as Method[]).filter((method) => settings.data?.[method]));
  const mapped = $derived(groups.data?.filter(({ external }) => external.length) ?? []);
</script>

<Page title="Single sign-on">
  {#snippet actions()}
    {#if settings.data}
      <ConfigDialog title="Add a provider" templates={SSO_METHODS}>
        Single sign-on settings are read when the node starts. For OpenID Connect, set <code>web.public_url</code> and
        register the redirect URI <code>{session.state?.public_url ?? absoluteUrl('')}/v1/sso/oidc/callback</code>.
      </ConfigDialog>
    {/if}
  {/snippet}
  <Loaded resource={settings}>
    {#snippet children(data)}
      <div class="columns">
        <div class="stack">
          {#each configured as method (method)}
            <Card title={METHODS[method]}>
              <dl class="kv">
                {#each Object.entries(data[method] ?? {}) as [key, value] (key)}
                  <div>
                    <dt class="mono">{key}</dt>
                    <dd class="mono">{[value ?? 'not set'].flat().join(', ')}</dd>
                  </div>
                {/each}
              </dl>
            </Card>
          {:else}
            <Card flush>
              <Empty title="Single sign-on is not configured on {session.node}">
                Add a provider to let people sign in with OpenID Connect, LDAP or a client certificate.
              </Empty>
            </Card>
          {/each}
          <Card title="Who gets in">
            {#each mapped as group (group.id)}
              <p>
                Members of <code>{group.external.join('; ')}</code> join <strong>{group.name}</strong>:
                <GrantSummary grant={group.grant} />
              </p>
            {:else}
              {#if groups.data}<p>
                  Nobody yet: a person gets an account only if one of their provider's groups is mapped.
                </p>{/if}
            {/each}
            <a class="link" href={href('/people/groups')}>Map groups</a>
          </Card>
        </div>
        {#if configured.length}<Card title="Connection test"><SsoTest ldap={Boolean(data.ldap)} /></Card>{/if}
      </div>
    {/snippet}
  </Loaded>
</Page>
