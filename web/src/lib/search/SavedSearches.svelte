<!-- Runs a saved search, or saves the current one. -->
<script lang="ts">
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { newId } from '#lib/dashboards/store.ts';
  import {
    deleteDocument,
    documentPath,
    getDocument,
    listDocuments,
    saveDocument,
    type Summary,
  } from '#lib/documents/api.ts';
  import { href, type Params } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { withNamedDays, withoutNamedDays } from '#lib/time-input.ts';
  import { Checkbox, confirm, Dialog, ErrorMessage, Field, Icon, Popover, toast } from '#lib/ui/index.ts';
  import { columnParams } from './url';

  type Search = {
    query: string;
    from?: string;
    to?: string;
    class?: string;
    columns?: string[];
    chart?: string;
    unit?: string;
  };
  let { search, onrun }: { search: Search; onrun: (params: Params) => void } = $props();

  const PRIVATE = 'private-searches';
  const SHARED = 'searches';
  const kinds = $derived([...(session.user ? [PRIVATE] : []), ...(session.can('readAll') ? [SHARED] : [])]);
  const canShare = $derived(session.can('operateAll'));
  let open = $state(false);
  let saving = $state(false);
  let name = $state('');
  let shared = $state(false);

  const saved = resource(async (signal) => {
    const list = async (kind: string) => (await listDocuments(kind, signal)).map((entry) => ({ kind, ...entry }));
    return open ? (await Promise.all(kinds.map(list))).flat() : undefined;
  });

  async function run(kind: string, id: string) {
    open = false;
    const { query, from, to, class: eventClass, columns, chart, unit } = (await getDocument<Search>(kind, id)).content;
    const view = columns ? columnParams(columns) : { col: null };
    onrun({
      ...view,
      chart,
      unit,
      q: query,
      ...withoutNamedDays({ from: from ?? '', to: to ?? '' }),
      class: eventClass ?? null,
      event: null,
      live: null,
    });
  }

  async function remove(kind: string, entry: Summary) {
    open = false;
    const message = kind === SHARED ? 'It is deleted for everyone.' : 'It is deleted from your account.';
    if (!(await confirm({ title: `Delete “${entry.title}”?`, message, action: 'Delete' }))) return;
    await deleteDocument(kind, entry);
    toast('Search deleted');
  }

  function startSaving() {
    open = false;
    name = '';
    shared = !session.user;
    save.reset();
    saving = true;
  }

  const save = action(async () => {
    const kind = shared ? SHARED : PRIVATE;
    const isTaken = (await listDocuments(kind)).some(({ title }) => title === name);
    if (isTaken) throw new Error('A search has this name already. Choose another name, or delete that search first.');
    const range = withNamedDays({ from: search.from ?? '-1h', to: search.to ?? 'now' });
    const content = JSON.stringify({ ...search, ...range, query: search.query.trim() || '*', name });
    // The id is not made from the name, because it stays in the audit log after the search is deleted.
    await saveDocument(kind, newId('search'), content, []);
    saving = false;
    toast('Search saved');
  });
</script>

{#if kinds.length}
  <Popover label="Saved searches" bind:open>
    {#snippet trigger()}Saved<Icon name="down" />{/snippet}
    <ErrorMessage error={saved.error} />
    {#each saved.data ?? [] as entry (`${entry.kind}/${entry.id}`)}
      {const { kind, id, title } = $derived(entry)}
      <div class="entry">
        <button class="menu-item" type="button" onclick={() => run(kind, id).catch(toast.error)}>
          {title} <span class="muted">{kind === PRIVATE ? 'Private' : 'Shared'}</span>
        </button>
        {#if kind === PRIVATE || canShare}
          <button
            class="button ghost"
            type="button"
            aria-label="Delete {title}"
            onclick={() => remove(kind, entry).catch(toast.error)}
          >
            <Icon name="trash" />
          </button>
        {/if}
      </div>
    {/each}
    {#if session.user || canShare}
      <button class="menu-item" type="button" onclick={startSaving}>Save this search…</button>
    {/if}
    <a class="menu-item" href={href(documentPath(kinds[0]))}>Manage saved searches</a>
  </Popover>
{/if}

<Dialog bind:open={saving} title="Save this search" onsubmit={save.run} busy={save.busy} error={save.error}>
  <Field label="Name" bind:value={name} />
  <Checkbox
    label="Share with everyone"
    bind:checked={shared}
    disabled={!session.user || !canShare}
    hint={session.user ? undefined : 'Private searches need an account.'}
  />
</Dialog>

<style>
  .entry {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
  }
</style>
