<!-- The escalation policies, and their editor with a preview. -->
<script lang="ts">
  import RoutingDocuments from '#lib/paging/RoutingDocuments.svelte';
  import PolicyPreview from '#lib/policies/PolicyPreview.svelte';
  import { Page } from '#lib/ui/index.ts';
</script>

<Page title="Escalation policies">
  <RoutingDocuments noun="policy" summary="Title">
    {#snippet intro()}
      A policy pages one person after another until somebody acknowledges. A route chooses the incidents that it pages
      for.
    {/snippet}
    {#snippet below(text)}<PolicyPreview {text} />{/snippet}
  </RoutingDocuments>
</Page>
