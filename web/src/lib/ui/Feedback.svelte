<!-- Renders the toast, the live region and the confirmation dialog. -->
<script lang="ts">
  import { afterNavigate } from '$app/navigation';
  import Dialog from './Dialog.svelte';
  import { feedback } from './feedback.svelte';
  import Icon from './Icon.svelte';
  import { toneIcons } from './icons';
  import Text from './Text.svelte';

  // The browser's Back button works behind a dialog. Confirming then could act on what the other page shows.
  afterNavigate(({ from, to }) => {
    if (from?.url?.pathname !== to?.url.pathname) feedback.question?.answer(false);
  });

  // A toast has no timer (WCAG 2.2.3). The next click or key press removes it, so it never covers the focus.
  function dismiss(event: Event) {
    if (!(event.target instanceof Element && event.target.closest('.toast'))) feedback.toast = undefined;
  }
</script>

<svelte:window onpointerdowncapture={dismiss} onkeydowncapture={dismiss} />

<div class="sr-only" aria-live="polite">
  {#key feedback.announcement}<span>{feedback.announcement?.text}</span>{/key}
</div>

<div aria-live="polite">
  {#key feedback.toast}
    {#if feedback.toast}
      <!-- A popover is drawn above an open dialog. -->
      <p class="toast {feedback.toast.tone}" popover="manual" {@attach (element) => element.showPopover()}>
        <Icon name={toneIcons[feedback.toast.tone]} />
        <span><Text text={feedback.toast.text} /></span>
      </p>
    {/if}
  {/key}
</div>

{#if feedback.question}
  {const { title, message, action, danger, answer } = $derived(feedback.question)}
  <Dialog open {title} {danger} submitLabel={action} onsubmit={() => answer(true)} onclose={() => answer(false)}>
    <p><Text text={message} /></p>
  </Dialog>
{/if}

<style>
  .toast {
    inset: auto 0 var(--s6);
    display: flex;
    align-items: center;
    gap: var(--s2);
    max-width: min(60ch, 100vw - var(--s6));
    margin: 0 auto;
    padding: var(--s3) var(--s4);
    border: 1px solid var(--edge);
    border-radius: var(--round);
    background: var(--float);
    box-shadow: var(--shadow);
    color: var(--good-text);
    overflow-wrap: anywhere;
    pointer-events: none;
  }
  .bad {
    border-color: var(--bad-mark);
    color: var(--bad-text);
    pointer-events: auto;
  }
  span {
    color: var(--text);
  }
</style>
