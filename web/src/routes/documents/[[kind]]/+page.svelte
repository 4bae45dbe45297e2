<!-- The documents of each kind that the user may read. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { mayRead, mayWrite } from '#lib/documents/access.ts';
  import { documentPath, listDocuments, listKinds } from '#lib/documents/api.ts';
  import { capitalize } from '#lib/format.ts';
  import { href, navigate } from '#lib/nav.ts';
  import { Card, Empty, ErrorMessage, Field, Loaded, Page, Status, Time } from '#lib/ui/index.ts';

  const kinds = resource(listKinds);
  const readable = $derived(kinds.data?.filter(mayRead) ?? []);
  const kind = $derived(readable.find(({ name }) => name === page.params.kind) ?? readable.at(0));
  const documents = resource(async (signal) => (kind ? listDocuments(kind.name, signal) : []), { live: ['documents'] });
  const label = (name: string) => capitalize(name.replaceAll('-', ' '));
  let newId = $state('');

  function create(event: SubmitEvent, name: string) {
    event.preventDefault();
    if (newId.trim()) void navigate(documentPath(name, newId.trim()));
  }
</script>

<Page title="Documents">
  <ErrorMessage error={kinds.error} retry={kinds.reload} />
  <nav class="row" aria-label="Kinds of document">
    {#each readable as { name } (name)}
      {const current = $derived(name === kind?.name)}
      <a class={['button', { primary: current }]} aria-current={current} href={href(documentPath(name))}>
        {label(name)}
      </a>
    {/each}
  </nav>
  {#if kind}
    <Card title={label(kind.name)}>
      <Loaded resource={documents}>
        {#snippet children(list)}
          {#each list as { id, title, state, conflicts, edited, by } (id)}
            <div class="row">
              <a class="link" href={href(documentPath(kind.name, id))}>{title || id}</a>
              {#if conflicts.length}<Status tone="warn">Conflict</Status>{/if}
              {#if state !== 'saved'}<span class="badge">{capitalize(state)}</span>{/if}
              <span class="muted">Saved on {by} at <Time value={edited} /></span>
            </div>
          {:else}
            <Empty title="There are no documents of this kind" />
          {/each}
        {/snippet}
      </Loaded>
    </Card>
    {#if mayWrite(kind)}
      <form onsubmit={(event) => create(event, kind.name)}>
        <Field label="ID of a new document" bind:value={newId} />
        <button class="button" type="submit">Create</button>
      </form>
    {/if}
  {/if}
</Page>

<style>
  form {
    display: flex;
    flex-wrap: wrap;
    align-items: end;
    gap: var(--s2);
  }
</style>
