<!-- The escalation policies, and their editor with a preview. -->
<script lang="ts">
  import RoutingDocuments from '$lib/paging/RoutingDocuments.svelte';
  import PolicyForm from '$lib/policies/PolicyForm.svelte';
  import PolicyPreview from '$lib/policies/PolicyPreview.svelte';
  import { Page } from '$lib/ui';
</script>

<Page title="Escalation policies">
  <RoutingDocuments noun="policy" summary="Title">
    {#snippet intro()}
      A policy pages one person after another until somebody acknowledges. A route uses it with <code>
        policy: NAME
      </code>.
    {/snippet}
    {#snippet form(text, edit, readonly)}
      <div class="cards">
        <PolicyForm {text} {edit} {readonly} />
        <PolicyPreview {text} />
      </div>
    {/snippet}
  </RoutingDocuments>
</Page>
