<!-- One document of any kind. Keyed, so that unsaved text never carries over to another document. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { listKinds } from '#lib/documents/api.ts';
  import DocumentEditor from '#lib/documents/DocumentEditor.svelte';
  import { Empty, Loaded, Page } from '#lib/ui/index.ts';

  const kinds = resource(listKinds);
  const id = $derived(page.params.id ?? '');
  const kind = $derived(kinds.data?.find(({ name }) => name === page.params.kind));
</script>

<Page kind="Document" title={id}>
  <Loaded resource={kinds}>
    {#if kind}
      {#key `${kind.name}/${id}`}<DocumentEditor {kind} {id} />{/key}
    {:else}
      <Empty title="There is no such kind of document" />
    {/if}
  </Loaded>
</Page>
