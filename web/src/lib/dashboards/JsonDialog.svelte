<!-- The dashboard as JSON: to copy it to another cluster, to import one, or to repair an invalid one. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { CopyButton, Dialog, Field } from '#lib/ui/index.ts';
  import { parseDashboard, type Dashboard } from './schema';

  let { source, onapply, onclose }: { source: unknown; onapply: (dashboard: Dashboard) => void; onclose: () => void } =
    $props();

  // svelte-ignore state_referenced_locally
  let json = $state(JSON.stringify(source, null, 2));

  const apply = action(async () => {
    onapply(parseDashboard(JSON.parse(json)));
    onclose();
  });
</script>

<Dialog open wide title="Dashboard JSON" submitLabel="Apply" onsubmit={apply.run} error={apply.error} {onclose}>
  <Field
    label="Document"
    bind:value={json}
    multiline
    mono
    rows={20}
    hint="Paste another dashboard's JSON to import it."
  />
  {#snippet footer()}<CopyButton text={json} />{/snippet}
</Dialog>
