<!-- Pauses the live tail, and shows its rate, waiting events, skipped events and connection. -->
<script lang="ts">
  import { formatNumber, formatZoned } from '#lib/format.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { Icon, Status } from '#lib/ui/index.ts';
  import type { Tail } from './tail.svelte';

  let { tail, onshow }: { tail: Tail; onshow: () => void } = $props();

  let pauseButton: HTMLButtonElement;

  function togglePause() {
    tail.togglePause();
    if (!tail.paused) onshow();
  }

  function showNew() {
    // The pressed button is about to disappear.
    pauseButton.focus();
    onshow();
  }

  shortcuts('Live tail', [{ keys: 'Space', label: 'Pause or resume', run: togglePause }]);
</script>

<button bind:this={pauseButton} class="button ghost" type="button" onclick={togglePause}>
  <Icon name={tail.paused ? 'play' : 'pause'} />{tail.paused ? 'Resume' : 'Pause'}
</button>
{#if !tail.disconnectedAt}<span class="note rate">{formatNumber(tail.rate)} events/s</span>{/if}
{#if tail.waiting}
  <button class="button new" type="button" onclick={showNew}>
    <Icon name="arrow-up" />{formatNumber(tail.waiting)} new
  </button>
{/if}
{#if tail.skipped}
  <Status tone="warn">{formatNumber(tail.skipped)} skipped</Status>
  <span class="note">They are stored; a search finds them.</span>
{/if}
<span role="status">
  {#if tail.disconnectedAt}
    <Status tone="bad">Disconnected since {formatZoned(tail.disconnectedAt, 'time')}</Status>
    <span class="note">Reconnecting…</span>
  {/if}
</span>

<style>
  .rate {
    min-width: 13ch;
  }
  .new {
    --ring: var(--accent);
    color: var(--accent);
    font-weight: var(--bold);
  }
</style>
