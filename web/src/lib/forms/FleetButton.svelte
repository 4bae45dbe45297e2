<!-- Opens the form for one task of fleet settings. Its code is loaded only then. -->
<script lang="ts">
  import { session } from '#lib/session.svelte.ts';
  import { Dialog, ErrorMessage } from '#lib/ui/index.ts';

  const LABELS = { source: 'Add source', target: 'Add target', retention: 'Change retention' };

  let { task, onclose }: { task: keyof typeof LABELS; onclose?: () => void } = $props();

  let open = $state(false);

  function close() {
    open = false;
    onclose?.();
  }
</script>

{#if session.can('admin')}
  <button type="button" class="button primary" onclick={() => (open = true)}>{LABELS[task]}</button>
  <Dialog bind:open title={LABELS[task]} wide {onclose}>
    {#await import('./FleetForm.svelte')}
      <p class="muted" aria-busy="true">Loading…</p>
    {:then { default: FleetForm }}
      <FleetForm {task} ondone={close} />
    {:catch error}
      <ErrorMessage {error} />
    {/await}
  </Dialog>
{/if}
