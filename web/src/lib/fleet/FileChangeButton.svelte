<!-- Opens a dialog with a change of the nodes' own files. The nodes are asked only while it is open. -->
<script lang="ts">
  import { Dialog } from '#lib/ui/index.ts';
  import type { ComponentProps, Snippet } from 'svelte';
  import FileChange from './FileChange.svelte';

  type Props = ComponentProps<typeof FileChange> & { label: string; children: Snippet };
  let { label, children, ...change }: Props = $props();

  let open = $state(false);
</script>

<button class="button" type="button" onclick={() => (open = true)}>{label}</button>

<Dialog bind:open title={label} wide>
  {@render children()}
  <FileChange {...change} />
</Dialog>
