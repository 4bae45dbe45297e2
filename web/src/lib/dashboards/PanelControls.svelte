<!-- The buttons of a panel in the editor. Whatever dragging does can also be done with keys, or with single clicks. -->
<script lang="ts">
  import { Icon, type IconName } from '#lib/ui/index.ts';
  import { PANELS_MAX } from './schema';

  interface Props {
    title: string;
    index: number;
    count: number;
    ongrab: (event: PointerEvent) => void;
    onmove: (to: number) => void;
    onedit: () => void;
    oncopy: () => void;
    onremove: () => void;
  }
  let { title, index, count, ongrab, onmove, onedit, oncopy, onremove }: Props = $props();

  function onkeydown(event: KeyboardEvent) {
    const targets: Record<string, number> = {
      ArrowLeft: index - 1,
      ArrowUp: index - 1,
      ArrowRight: index + 1,
      ArrowDown: index + 1,
      Home: 0,
      End: count - 1,
    };
    if (!(event.key in targets)) return;
    event.preventDefault();
    onmove(targets[event.key]);
  }
</script>

{#snippet button(verb: string, icon: IconName, run: () => void, disabled = false)}
  <button
    class="icon-button"
    type="button"
    title={verb.replace(':', '')}
    aria-label="{verb} {title}"
    aria-disabled={disabled}
    data-edit-panel={run === onedit ? index : undefined}
    onclick={() => disabled || run()}
  >
    <Icon name={icon} />
  </button>
{/snippet}

<div data-dense>
  <button
    class="icon-button grip"
    type="button"
    title="Drag, or use the arrow keys"
    aria-label="Drag {title}"
    onpointerdown={ongrab}
    {onkeydown}
  >
    <Icon name="menu" />
  </button>
  {@render button('Edit', 'edit', onedit)}
  {@render button('Duplicate', 'copy', oncopy, count >= PANELS_MAX)}
  {@render button('Move earlier:', 'left', () => onmove(index - 1), index === 0)}
  {@render button('Move later:', 'right', () => onmove(index + 1), index === count - 1)}
  {@render button('Remove', 'trash', onremove)}
</div>

<style>
  div {
    display: flex;
    flex-wrap: wrap;
    padding-inline: var(--s2);
    background: var(--inset);
  }
  .grip {
    flex: 1 0 auto;
    justify-content: start;
    padding-inline-start: 6px;
    cursor: grab;
    touch-action: none;
  }
  [aria-disabled='true'] {
    color: var(--edge);
    cursor: default;
  }
</style>
