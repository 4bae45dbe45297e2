<!-- The documents of one kind, such as routes: their list, with the parameter `id` an editor, and with `new` a form. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { mayRead, mayWrite } from '#lib/documents/access.ts';
  import { listDocuments, listKinds, type Summary } from '#lib/documents/api.ts';
  import DocumentEditor from '#lib/documents/DocumentEditor.svelte';
  import { capitalize } from '#lib/format.ts';
  import DocumentForm from '#lib/forms/DocumentForm.svelte';
  import { href, navigate } from '#lib/nav.ts';
  import { Card, Empty, Loaded, Status, Table, Text, Time } from '#lib/ui/index.ts';
  import type { ComponentProps, Snippet } from 'svelte';

  /** The page of each kind. Its last segment is the kind's name. */
  const PAGES = {
    receiver: '/oncall/receivers',
    route: '/oncall/routes',
    policy: '/oncall/policies',
    workflow: '/workflows',
    'status page': '/status-pages',
    'fleet setting': '/settings/fleet',
  };

  interface Props {
    noun: keyof typeof PAGES;
    /** The heading of the column with the summary. */
    summary: string;
    /** The YAML from which a new one starts. */
    initial?: string;
    /** Saving a new one opens it, and not the list. */
    opensSaved?: boolean;
    intro: Snippet;
    above?: ComponentProps<typeof DocumentEditor>['above'];
    below?: ComponentProps<typeof DocumentEditor>['below'];
    /** The content of a last column. */
    test?: Snippet<[Summary]>;
    testLabel?: string;
  }
  let { noun, summary, initial, opensSaved, intro, above, below, test, testLabel = 'Test' }: Props = $props();

  const STATES: Record<string, string> = { active: 'Active', pending: 'Changes not active', off: 'Not active' };

  const plural = $derived(noun === 'policy' ? 'policies' : `${noun}s`);
  const path = $derived(PAGES[noun]);
  const name = $derived(path.slice(path.lastIndexOf('/') + 1));
  const kinds = resource(listKinds);
  const kind = $derived(kinds.data?.find((it) => it.name === name && mayRead(it)));
  const openId = $derived(page.url.searchParams.get('id'));
  const documents = resource(async (signal) => (kind ? listDocuments(name, signal) : []), { live: ['documents'] });

  const add = () => navigate(path, { new: 1 });
</script>

<Loaded resource={kinds}>
  {#if !kind}
    <Empty title="Your role cannot see {plural}" />
  {:else if openId}
    <h2><a class="link" href={href(path)}>All {plural}</a> / <Text text={openId} /></h2>
    {#key openId}<DocumentEditor {kind} id={openId} listPath={path} {above} {below} />{/key}
  {:else if page.url.searchParams.has('new') && mayWrite(kind)}
    <DocumentForm
      heading="New {noun}"
      kind={name}
      {initial}
      {below}
      onsaved={(id) => navigate(path, opensSaved ? { id } : {})}
    >
      {#snippet actions()}<a class="button ghost" href={href(path)}>Cancel</a>{/snippet}
    </DocumentForm>
  {:else}
    <Card title="Shared {plural}">
      {#snippet actions()}
        {#if mayWrite(kind)}<button type="button" class="button primary" onclick={add}>New {noun}</button>{/if}
      {/snippet}
      <p class="prose">{@render intro()}</p>
      <Loaded resource={documents}>
        {#snippet children(rows)}
          {#if rows.length}
            <Table
              label={capitalize(plural)}
              columns={['Name', summary, 'State', 'Saved', ...(test ? [testLabel] : [])]}
              {rows}
              key={({ id }) => id}
            >
              {#snippet row(document)}
                <th scope="row"><a class="link" href={href(path, { id: document.id })}>{document.id}</a></th>
                <td><Text text={document.title} /></td>
                <td>
                  <Status tone={document.state === 'active' ? 'good' : 'warn'}>
                    {STATES[document.state] ?? document.state}
                  </Status>
                  {#if document.conflicts.length}<Status tone="warn">Conflict</Status>{/if}
                </td>
                <td><Time value={document.edited} /></td>
                {#if test}<td>{@render test(document)}</td>{/if}
              {/snippet}
            </Table>
          {:else}
            <Empty title="No {plural} yet" />
          {/if}
        {/snippet}
      </Loaded>
    </Card>
  {/if}
</Loaded>
