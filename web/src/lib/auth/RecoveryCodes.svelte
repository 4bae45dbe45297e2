<!-- New recovery codes, which the node shows only once. -->
<script lang="ts">
  import { saveFile } from '#lib/api/index.ts';
  import { CopyButton, Icon } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';

  let { codes }: { codes: string[] } = $props();
  const text = $derived(codes.join('\n') + '\n');
</script>

<div class="stack">
  <p tabindex="-1" {@attach autofocus}>
    Save these recovery codes now: they are not shown again. Each replaces your second factor once.
  </p>
  <ul class="mono" aria-label="Recovery codes">
    {#each codes as code (code)}<li>{code}</li>{/each}
  </ul>
  <div class="row">
    <CopyButton {text} label="Copy codes" />
    <button class="button" type="button" onclick={() => saveFile('vigil-recovery-codes.txt', text, 'text/plain')}>
      <Icon name="download" />Download
    </button>
  </div>
</div>

<style>
  ul {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 30ch), 1fr));
    gap: var(--s1) var(--s3);
    padding: var(--s3);
    border-radius: var(--round);
    background: var(--inset);
    overflow-wrap: anywhere;
  }
</style>
