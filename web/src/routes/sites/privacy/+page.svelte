<!-- Privacy: erasures with their receipts, and legal holds. -->
<script lang="ts">
  import Erasures from '#lib/sites/Erasures.svelte';
  import Holds from '#lib/sites/Holds.svelte';
  import { Page } from '#lib/ui/index.ts';
</script>

<Page title="Privacy">
  <Erasures />
  <Holds />
</Page>
