<!-- One trace. Keyed by ID, so that a link to another trace starts afresh. -->
<script lang="ts">
  import { page } from '$app/state';
  import { href } from '#lib/nav.ts';
  import { parseTraceId } from '#lib/traces/id.ts';
  import TracePage from '#lib/traces/TracePage.svelte';
  import { Empty, Page } from '#lib/ui/index.ts';

  const traceId = $derived(parseTraceId(page.params.id ?? ''));
</script>

{#if traceId}
  {#key traceId}<TracePage {traceId} />{/key}
{:else}
  <Page title="Trace">
    <Empty title="The address has no valid trace ID">
      A trace ID has up to 32 hexadecimal digits, not all of them zero.
      <a class="button" href={href('/traces')}>Search for traces</a>
    </Empty>
  </Page>
{/if}
