<!-- People: what each role allows, and who holds it. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { watchList, type Grant } from '#lib/people/api.ts';
  import { hasScope, ROLES } from '#lib/people/grant.ts';
  import { Card, ErrorMessage, Loaded, Page } from '#lib/ui/index.ts';

  const users = watchList('users');
  const groups = watchList('groups');
  const tokens = watchList('tokens');

  const named = (name: string, grant: Grant) => (hasScope(grant) ? `${name} (limited)` : name);

  function holders(role: string) {
    const granting = groups.data?.flatMap(({ grant, ...group }) => (grant?.role === role ? { ...group, grant } : []));
    const active = users.data?.filter(({ state }) => state === 'active');
    return {
      Users: active?.flatMap(({ id, name, grant }) => {
        if (grant?.role === role) return named(name, grant);
        const group = granting?.find(({ members }) => members.includes(id));
        return group ? `${name} (through ${group.name})` : [];
      }),
      Groups: granting?.map(({ name, grant }) => named(name, grant)),
      'API tokens': tokens.data?.flatMap((token) =>
        token.role === role && token.state === 'good' ? named(token.name, token) : [],
      ),
    };
  }
</script>

<Page title="Roles">
  <Loaded resource={users}>
    <ErrorMessage error={groups.error ?? tokens.error} />
    <p>
      There are four roles. Assign them to <a href={href('/people')}>accounts</a>,
      <a href={href('/people/groups')}>groups</a> and <a href={href('/people/tokens')}>API tokens</a>; readers and
      operators can be limited to the events that match a filter. People who get a role through single sign-on groups
      are not listed here, because their provider reports them at each sign-in.
    </p>
    <div class="roles">
      {#each ROLES as { value, label, description } (value)}
        <Card title={label}>
          <p>{description}</p>
          <dl class="kv">
            {#each Object.entries(holders(value)) as [kind, names] (kind)}
              <div>
                <dt>{kind}</dt>
                <dd>{names ? names.join(', ') || 'None' : 'Loading…'}</dd>
              </div>
            {/each}
          </dl>
        </Card>
      {/each}
    </div>
  </Loaded>
</Page>

<style>
  .roles {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 480px), 1fr));
    gap: var(--s4);
  }
</style>
