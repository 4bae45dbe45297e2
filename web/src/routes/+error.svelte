<!-- The page for an unknown address or a page that failed to load. -->
<script lang="ts">
  import { page } from '$app/state';
  import { href } from '#lib/nav.ts';
  import { Card, Page } from '#lib/ui/index.ts';
</script>

<Page title={page.status === 404 ? 'Page not found' : 'The page could not be loaded'} narrow>
  <Card>
    {#if page.status === 404}
      <p>There is no page at <code>{page.url.pathname}</code>. The link may be mistyped, or from another version.</p>
      <a class="button primary" href={href('/search')}>Go to Search</a>
    {:else}
      <p>{page.error?.message}</p>
      <button class="button primary" type="button" onclick={() => location.reload()}>Reload</button>
    {/if}
  </Card>
</Page>
