<!-- The signed-in user's own account, credentials and session. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { href } from '#lib/nav.ts';
  import GrantSummary from '#lib/people/GrantSummary.svelte';
  import Security from '#lib/profile/Security.svelte';
  import Sessions from '#lib/profile/Sessions.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, confirm, Empty, Notice, Page, toast } from '#lib/ui/index.ts';

  async function signOutEverywhere() {
    const message = 'All your sessions end, in browsers and on the command line, including this one.';
    if (!(await confirm({ title: 'Sign out everywhere?', message, action: 'Sign out everywhere', danger: true })))
      return;
    const signedOut = api.post('/v1/auth/logout', undefined, { params: { all: true } });
    await signedOut.then(() => location.assign(href('/login')), toast.error);
  }
</script>

<Page title="Profile">
  {#if session.me}
    {const { user, groups, grants } = $derived(session.me)}
    {#if !grants.length}<Notice tone="warn">Your account has no role yet. Ask an administrator for one.</Notice>{/if}
    <div class="columns">
      <div class="stack">
        <Card title="Account">
          <dl class="kv">
            <div>
              <dt>User name</dt>
              <dd>{user.name}</dd>
            </div>
            {#if user.full_name}<div>
                <dt>Full name</dt>
                <dd>{user.full_name}</dd>
              </div>{/if}
            {#if user.email}<div>
                <dt>Email</dt>
                <dd>{user.email}</dd>
              </div>{/if}
            <div>
              <dt>Groups</dt>
              <dd>{groups.join(', ') || 'None'}</dd>
            </div>
            <div>
              <dt>Roles</dt>
              <dd>
                {#each grants as grant, index (index)}<div><GrantSummary {grant} /></div>{:else}None{/each}
              </dd>
            </div>
          </dl>
          <p class="note">
            {#if user.provider !== 'local'}
              Your identity provider manages your name, password and second factor.
            {:else if session.can('admin')}
              You can change these details under <a href={href('/people')}>Accounts</a>.
            {:else}
              An administrator can change these details.
            {/if}
          </p>
        </Card>
        {#if user.provider === 'local'}<Security />{/if}
      </div>
      <Card title="Sessions">
        <!-- A change of the password ends all sessions, and begins one with another end. -->
        {#key session.me.ends}<Sessions path="/v1/account/sessions" />{/key}
        <div class="row">
          <button class="button" type="button" onclick={() => session.signOut().catch(toast.error)}>Sign out</button>
          <button class="button danger" type="button" onclick={signOutEverywhere}>Sign out everywhere</button>
        </div>
      </Card>
    </div>
  {:else}
    <Card flush>
      <Empty title="You are not signed in">
        This node has no accounts yet. <a href={href('/setup')}>Create the administrator</a>.
      </Empty>
    </Card>
  {/if}
</Page>
