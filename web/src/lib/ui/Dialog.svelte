<!-- A modal dialog. With `onsubmit` it is a form with Cancel and a submit button. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import ErrorMessage from './ErrorMessage.svelte';
  import Icon from './Icon.svelte';
  import Text from './Text.svelte';

  interface Props {
    open: boolean;
    title: string;
    wide?: boolean;
    /** Called when the user dismisses the dialog. */
    onclose?: () => void;
    onsubmit?: () => unknown;
    submitLabel?: string;
    danger?: boolean;
    busy?: boolean;
    error?: unknown;
    children?: Snippet;
    footer?: Snippet;
  }
  let {
    open = $bindable(),
    title,
    wide = false,
    onclose,
    onsubmit,
    submitLabel = 'Save',
    danger = false,
    busy = false,
    error,
    children,
    footer,
  }: Props = $props();

  const id = $props.id();

  function show(dialog: HTMLDialogElement) {
    const opener = document.activeElement;
    dialog.showModal();
    dialog.querySelector<HTMLElement>('.body :is(input, textarea, select):enabled')?.focus();
    // The browser restores focus only for a dialog that is closed, not for one that is removed.
    return () => {
      if (opener instanceof HTMLElement && document.activeElement === document.body) opener.focus();
    };
  }

  function dismiss() {
    open = false;
    onclose?.();
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    if (!busy) onsubmit?.();
  }
</script>

{#if open}
  <dialog class={{ wide }} aria-labelledby={id} onclose={dismiss} {@attach show}>
    <header>
      <h2 {id}><Text text={title} /></h2>
      <button class="button ghost" type="button" aria-label="Close" onclick={dismiss}><Icon name="close" /></button>
    </header>
    <svelte:element this={onsubmit ? 'form' : 'div'} onsubmit={onsubmit && submit}>
      <div class="stack body">
        {@render children?.()}
        {#if error}<div {@attach (box) => box.scrollIntoView({ block: 'nearest' })}><ErrorMessage {error} /></div>{/if}
      </div>
      {#if footer || onsubmit}
        <div class="row footer">
          {@render footer?.()}
          {#if onsubmit}
            <button class="button" type="button" onclick={dismiss}>Cancel</button>
            <button class={['button primary', { danger }]} type="submit" aria-disabled={busy}>{submitLabel}</button>
          {/if}
        </div>
      {/if}
    </svelte:element>
  </dialog>
{/if}

<style>
  dialog {
    --top: min(10dvh, 6vw);
    width: 480px;
    max-width: calc(100vw - var(--s4));
    max-height: calc(100dvh - 2 * var(--top));
    margin-top: var(--top);
    padding: 0;
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--float);
    box-shadow: var(--shadow);
    color: var(--text);
    font: var(--size-body) / 1.54 var(--sans);
    text-align: start;
    white-space: normal;
    scroll-padding-block: var(--s2);
  }
  dialog::backdrop {
    background: #0008;
  }
  .wide {
    width: 800px;
    scroll-padding-bottom: calc(var(--touch) + var(--s4));
  }
  .wide .footer {
    position: sticky;
    z-index: 2;
    bottom: 0;
    background: var(--float);
  }
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    padding-inline: var(--s4) var(--s1);
    border-bottom: 1px solid var(--line);
  }
  h2 {
    overflow-wrap: anywhere;
  }
  .body {
    padding: var(--s4);
  }
  .footer {
    justify-content: end;
    padding: var(--s1) var(--s4);
    border-top: 1px solid var(--line);
  }
</style>
