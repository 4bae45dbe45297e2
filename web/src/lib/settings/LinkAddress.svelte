<!-- Helps to set the address to which the links in notifications lead. -->
<script lang="ts">
  import { absoluteUrl } from '#lib/api/index.ts';
  import FileChangeButton from '#lib/fleet/FileChangeButton.svelte';
  import { Field } from '#lib/ui/index.ts';

  let url = $state(absoluteUrl(''));
  const lines = $derived(`alerts:\n  url: ${JSON.stringify(url.trim())}`);
</script>

<FileChangeButton label="Address in links" {lines} setting="alerts.url" contains={url.trim()}>
  <Field
    label="Address"
    hint="Notifications link to their incidents at this address, so your phone must be able to reach it."
    bind:value={url}
  />
</FileChangeButton>
