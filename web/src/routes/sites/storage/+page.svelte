<!-- Storage: retention, disk use, redundancy and the archive of this node. -->
<script lang="ts">
  import { session } from '#lib/session.svelte.ts';
  import Archive from '#lib/sites/Archive.svelte';
  import Copies from '#lib/sites/Copies.svelte';
  import Disk from '#lib/sites/Disk.svelte';
  import Retention from '#lib/sites/Retention.svelte';
  import { Page } from '#lib/ui/index.ts';
</script>

<Page title="Storage">
  <div class="columns">
    <div class="stack"><Retention /></div>
    <div class="stack">
      {#if session.can('operate')}
        <Disk />
        <Copies />
        <Archive />
      {:else}
        <p class="note">Disk use, redundancy and the archive are visible to operators and administrators.</p>
      {/if}
    </div>
  </div>
</Page>
