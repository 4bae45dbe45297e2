<!-- One numbered step of the setup. -->
<script lang="ts">
  import { Icon } from '#lib/ui/index.ts';
  import type { Snippet } from 'svelte';

  type Props = { number: number; title: string; status: 'done' | 'current' | 'later'; children?: Snippet };
  let { number, title, status, children }: Props = $props();
</script>

<li class={status} aria-current={status === 'current' ? 'step' : undefined}>
  <span class="marker" aria-hidden="true">
    {#if status === 'done'}<Icon name="check" />{:else}{number}{/if}
  </span>
  <h2>
    {title}{#if status === 'done'}<span class="sr-only">(done)</span>{/if}
  </h2>
  <div class="stack">{@render children?.()}</div>
</li>

<style>
  li {
    position: relative;
    display: grid;
    grid-template-columns: 24px minmax(0, 1fr);
    gap: var(--s1) var(--s4);
    padding-bottom: var(--s8);
  }
  h2 {
    align-self: center;
    justify-self: start;
  }
  .stack {
    grid-column: 1 / -1;
  }
  .marker {
    display: grid;
    place-items: center;
    width: 24px;
    height: 24px;
    border-radius: 50%;
    box-shadow: inset 0 0 0 1px var(--edge);
    font-size: var(--size-note);
    font-weight: var(--bold);
  }
  .done .marker {
    background: var(--good-mark);
    color: var(--surface);
    box-shadow: none;
  }
  .current .marker {
    background: var(--accent);
    color: var(--on-accent);
    box-shadow: none;
  }
  @media (min-width: 600px) {
    .stack {
      grid-column: 2;
    }
    li:not(:last-child) .marker::after {
      content: '';
      position: absolute;
      inset: 28px auto 4px 12px;
      width: 1px;
      background: var(--edge);
    }
  }
</style>
