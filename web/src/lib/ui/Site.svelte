<!-- A node as a letter in a square: filled is this node, dashed is behind, hatched is missing. Decorative. -->
<script lang="ts">
  let { name, state = 'ok' }: { name: string; state?: 'self' | 'ok' | 'behind' | 'missing' } = $props();

  // Names in a cluster tend to differ in their last part: site-a, site-b; edge-1, edge-2.
  const letter = $derived([...(name.split(/[-_. ]/).findLast(Boolean) ?? '?')][0]);
</script>

<span class={state} title={name} aria-hidden="true" data-letter={letter}></span>

<style>
  span {
    display: inline-grid;
    flex: none;
    place-items: center;
    width: 1rem;
    height: 1rem;
    border: 1px solid var(--edge);
    border-radius: var(--round-small);
    background: var(--inset);
    color: var(--text);
    font: var(--bold) 0.6875rem / 1 var(--sans);
  }
  span::before {
    content: attr(data-letter);
  }
  .self {
    border-color: var(--text);
    background: var(--text);
    color: var(--surface);
  }
  .behind {
    border: 1px dashed var(--warn-mark);
    background: none;
  }
  .missing {
    border-color: var(--warn-mark);
    background: var(--hatch);
  }
</style>
