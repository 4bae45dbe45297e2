<!-- A button with a dropdown panel. Escape, a click outside and moving the focus away close it. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import Icon from './Icon.svelte';
  import type { IconName } from './icons';

  interface Props {
    label: string;
    icon?: IconName;
    /** A button without a border. */
    bare?: boolean;
    wide?: boolean;
    open?: boolean;
    /** Replaces the label as the content of the button. */
    trigger?: Snippet;
    children: Snippet;
  }
  let { label, icon, bare = false, wide = false, open = $bindable(), trigger, children }: Props = $props();

  const id = $props.id();
  const MARGIN = 8;
  let button: HTMLButtonElement;
  let panel: HTMLDivElement;

  function place() {
    if (!open) return;
    const anchor = button.getBoundingClientRect();
    const [below, above] = [innerHeight - anchor.bottom, anchor.top];
    const upwards = below < Math.min(panel.scrollHeight + MARGIN, above);
    panel.style.maxHeight = `${(upwards ? above : below) - MARGIN}px`;
    panel.style.top = `${upwards ? above - panel.offsetHeight : anchor.bottom}px`;
    const fits = anchor.left + panel.offsetWidth + MARGIN <= document.documentElement.clientWidth;
    panel.style.left = `${Math.max(MARGIN, fits ? anchor.left : anchor.right - panel.offsetWidth)}px`;
  }

  $effect(() => {
    panel.togglePopover(Boolean(open));
    place();
    if (open) panel.querySelector<HTMLElement>('a, button, input, select, textarea')?.focus({ preventScroll: true });
  });

  // Content that loads later changes the panel's size.
  $effect(() => {
    if (!open) return;
    const observer = new MutationObserver(place);
    observer.observe(panel, { childList: true, subtree: true });
    return () => observer.disconnect();
  });

  // Runs before the content is removed, while it is still known whether the focus was inside.
  $effect.pre(() => {
    if (!open && panel?.contains(document.activeElement)) button.focus();
  });

  function closeIfOutside({ target }: Event) {
    if (open && target instanceof Node && !panel.contains(target) && !button.contains(target)) open = false;
  }

  function closeOnEscape(event: KeyboardEvent) {
    if (!open || event.key !== 'Escape') return;
    event.preventDefault();
    event.stopPropagation();
    open = false;
  }
</script>

<svelte:window
  onresize={place}
  onscroll={place}
  onpointerdown={closeIfOutside}
  onfocusin={closeIfOutside}
  onkeydowncapture={closeOnEscape}
/>

<button
  bind:this={button}
  class={['button', { ghost: bare }]}
  type="button"
  aria-expanded={Boolean(open)}
  aria-controls={id}
  onclick={() => (open = !open)}
>
  {#if icon}<Icon name={icon} />{/if}
  {#if trigger}{@render trigger()}{:else}{label}<Icon name="down" />{/if}
</button>
<div bind:this={panel} {id} class={{ wide }} popover="manual" role="group" aria-label={open ? label : undefined}>
  {#if open}{@render children()}{/if}
</div>

<style>
  div {
    --widest: 440px;
    inset: 0 auto auto 0;
    width: max-content;
    min-width: 200px;
    max-width: min(var(--widest), 100vw - var(--s4));
    margin: 0;
    padding: var(--s2);
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--float);
    box-shadow: var(--shadow);
    color: var(--text);
    white-space: normal;
  }
  .wide {
    --widest: 36rem;
  }
</style>
