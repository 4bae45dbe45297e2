<!-- Lays panels out in order on a twelve-column grid, which collapses on narrow screens. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import type { Panel } from './schema';

  let { panels, children }: { panels: Panel[]; children: Snippet<[Panel, number]> } = $props();

  // A style attribute would violate the content security policy; the CSSOM does not.
  const span = (width: number) => (element: HTMLElement) => element.style.setProperty('--span', String(width));
</script>

<div class="grid">
  {#each panels as panel, index (panel)}
    <div
      class="cell"
      class:half={panel.width <= 6}
      class:number={panel.type === 'number'}
      data-testid="panel"
      {@attach span(panel.width)}
    >
      {@render children(panel, index)}
    </div>
  {/each}
</div>

<style>
  .grid {
    display: grid;
    grid-template-columns: repeat(12, minmax(0, 1fr));
    gap: var(--s4);
  }
  .cell {
    container: panel / inline-size;
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    grid-column: span var(--span, 12);
  }
  @media (max-width: 1099px) {
    .cell {
      grid-column: span 12;
    }
    .half {
      grid-column: span 6;
    }
  }
  @media (max-width: 699px) {
    .grid {
      grid-template-columns: repeat(2, minmax(0, 1fr));
      gap: var(--s3);
    }
    .cell {
      grid-column: span 2;
    }
  }
  @media (min-width: 360px) and (max-width: 699px) {
    .half.number {
      grid-column: auto;
    }
  }
</style>
