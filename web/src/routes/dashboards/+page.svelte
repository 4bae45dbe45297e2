<!-- The list of dashboards, and the editor for a new one. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { builtins } from '#lib/dashboards/builtin.ts';
  import Editor from '#lib/dashboards/Editor.svelte';
  import ImportDialog from '#lib/dashboards/ImportDialog.svelte';
  import { parseDashboard, type Dashboard } from '#lib/dashboards/schema.ts';
  import { listDashboards } from '#lib/dashboards/store.ts';
  import { sharedRange } from '#lib/memory.svelte.ts';
  import { href, navigate } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Dialog, Empty, Field, Loaded, Page, Text, Time } from '#lib/ui/index.ts';

  const saved = resource(listDashboards, { live: ['dashboards'] });

  let importing = $state(false);
  let naming = $state(false);
  let title = $state('');
  let draft = $state.raw<Dashboard>();

  function create() {
    draft = parseDashboard({ title: title.trim() });
    naming = false;
    title = '';
  }
</script>

{#snippet entry(id: string, { title, description }: { title: string; description?: string }, edited?: string)}
  <li>
    <a href={href(`/dashboards/${id}`, sharedRange())}>
      <strong><Text text={title} /></strong>
      <span class="muted"><Text text={description ?? ''} /></span>
      {#if edited}<span class="note">Saved <Time value={edited} format="ago" /></span>{/if}
    </a>
  </li>
{/snippet}

{#if draft}
  <Editor dashboard={draft} ondone={(id) => (id ? navigate(`/dashboards/${id}`) : (draft = undefined))} />
{:else}
  <Page title="Dashboards">
    {#snippet actions()}
      {#if session.can('operateAll')}
        <button class="button" type="button" onclick={() => (importing = true)}>Import</button>
        <button class="button primary" type="button" onclick={() => (naming = true)}>New dashboard</button>
      {/if}
    {/snippet}
    <Card title="Built-in" flush>
      <ul>
        {#each builtins as [id, dashboard] (id)}{@render entry(id, dashboard)}{/each}
      </ul>
    </Card>
    <Card title="Saved" flush>
      <Loaded resource={saved}>
        {#snippet children(list)}
          {#if list.length === 0}
            <Empty title="No saved dashboards">
              Operators and administrators can create one or copy a built-in one. Saved dashboards appear on every node.
            </Empty>
          {:else}
            <ul>
              {#each list.toSorted((a, b) => a.title.localeCompare(b.title)) as listing (listing.id)}
                {@render entry(listing.id, listing, listing.edited)}
              {/each}
            </ul>
          {/if}
        {/snippet}
      </Loaded>
    </Card>
  </Page>
{/if}

{#if importing}<ImportDialog onclose={() => (importing = false)} />{/if}
<Dialog bind:open={naming} title="New dashboard" submitLabel="Continue" onsubmit={create}>
  <Field label="Title" bind:value={title} required pattern=".*\S.*" />
</Dialog>

<style>
  li + li {
    border-top: 1px solid var(--line);
  }
  a {
    display: grid;
    grid-template-columns: 240px minmax(0, 1fr) auto;
    align-items: center;
    gap: 0 var(--s4);
    min-height: var(--touch);
    padding: var(--s2) var(--s4);
    text-decoration: none;
    overflow-wrap: anywhere;
    outline-offset: -2px;
  }
  a:hover {
    background: var(--inset);
  }
  a:hover strong {
    text-decoration: underline;
  }
  @media (max-width: 699px) {
    a {
      grid-template-columns: minmax(0, 1fr);
    }
  }
</style>
