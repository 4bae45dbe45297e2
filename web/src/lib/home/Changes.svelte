<!-- The latest changes to Vigil from the audit log, and the way to the changes in the data. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import { runQuery } from '#lib/search/query.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Loaded, Status, Text, Time } from '#lib/ui/index.ts';
  import { CHANGES_SCOPE, describeChange } from './changes';
  import { REFRESH_MS } from './overview';

  const SHOWN_MAX = 6;
  const changes = resource(
    async (signal) => (session.can('readAudit') ? runQuery({ ...CHANGES_SCOPE, limit: SHOWN_MAX }, signal) : undefined),
    { live: ['rules', 'documents', 'dashboards', 'silences'], everyMs: REFRESH_MS },
  );
</script>

<Card title="What changed">
  {#snippet actions()}
    {#if session.can('readAudit')}<a class="link" href={href('/search', CHANGES_SCOPE)}>All changes</a>{/if}
  {/snippet}
  <Loaded resource={changes}>
    {#snippet children(answer)}
      {#each answer?.rows ?? [] as row (row._id)}
        <div class="row change">
          <span><Text text={describeChange(row)} /></span>
          <span class="note">
            {#if row['user.name']}<Text text={String(row['user.name'])} />,{/if}
            <Time value={String(row._time)} format="ago" />
          </span>
        </div>
      {:else}
        <p class="muted">No change to rules, settings or nodes was found in the last seven days.</p>
      {/each}
      {#if !answer?.complete}<Status tone="warn">Some changes may be missing from this list.</Status>{/if}
    {/snippet}
  </Loaded>
  <p class="note">
    For deployments, new errors and slowdowns in your own systems,
    <a href={href('/explain', { from: '-1h' })}>explain the last hour</a>.
  </p>
</Card>

<style>
  .change {
    justify-content: space-between;
  }
</style>
