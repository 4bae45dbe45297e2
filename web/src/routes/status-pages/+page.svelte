<!-- The public status pages: their notices and subscribers, and the editor of their documents. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import RoutingDocuments from '#lib/paging/RoutingDocuments.svelte';
  import { listPages } from '#lib/status-pages/api.ts';
  import PublishedPage from '#lib/status-pages/PublishedPage.svelte';
  import { Loaded, Page } from '#lib/ui/index.ts';

  const published = resource(listPages, { live: ['documents'], everyMs: 10_000 });
</script>

<Page title="Status pages">
  {#if !page.url.searchParams.has('id') && !page.url.searchParams.has('new')}
    <Loaded resource={published}>
      {#snippet children(pages)}
        {#each pages as each (each.id)}<PublishedPage page={each} onchange={published.reload} />{/each}
      {/snippet}
    </Loaded>
  {/if}
  <RoutingDocuments noun="status page" summary="Title">
    {#snippet intro()}
      A status page tells your users, without signing in, whether each part of your service works. It becomes public
      when an administrator activates it.
    {/snippet}
  </RoutingDocuments>
</Page>
