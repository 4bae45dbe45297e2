<!-- The guided path from a new node to a delivered test page. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import GuidedPath from '#lib/setup/GuidedPath.svelte';
  import { Notice, Page } from '#lib/ui/index.ts';
</script>

<Page title="Get started" narrow>
  {#if session.can('operateAll')}
    <p>These steps end with a test page on your phone. You can leave at any time, and continue from the home page.</p>
    <GuidedPath />
  {:else}
    <Notice>
      These steps need an administrator, or an operator who may see all events.
      <a href={href('/')}>Go to the home page</a>.
    </Notice>
  {/if}
</Page>
