<!-- How to let nodes send with stored secrets. -->
<script lang="ts">
  import { DELEGATE_SECRETS } from '#lib/fleet/file-changes.ts';
  import FileChange from '#lib/fleet/FileChange.svelte';
  import { Notice } from '#lib/ui/index.ts';
</script>

<Notice tone="warn">{DELEGATE_SECRETS.why}</Notice>
<FileChange {...DELEGATE_SECRETS} />
