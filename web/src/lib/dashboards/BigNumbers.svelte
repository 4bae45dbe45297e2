<!-- Values in large type, each with a gauge if there is a maximum. A single one needs no label. -->
<script lang="ts">
  import { truncate } from '#lib/search/row.ts';
  import { Text } from '#lib/ui/index.ts';
  import type { Display } from './schema';
  import ThresholdMark from './ThresholdMark.svelte';
  import { levelOf } from './thresholds';

  let { numbers, display = {} }: { numbers: { label?: string; text: string; value?: number }[]; display?: Display } =
    $props();

  const percent = (value: number, max: number) => Math.max(0, Math.min(100, (100 * value) / max)) || 0;
</script>

<ul class={{ several: numbers.length > 1 }}>
  {#each numbers as { label = '', text, value }, index (index)}
    {const level = $derived(levelOf(value, display.thresholds))}
    <li class={level}>
      <p><Text text={display.words?.find((word) => word.value === value)?.text ?? text} /><ThresholdMark {level} /></p>
      {#if display.max && value !== undefined}
        <svg height="6" aria-hidden="true"><rect width="{percent(value, display.max)}%" height="6" /></svg>
      {/if}
      {#if numbers.length > 1}<span class="note"><Text text={truncate(label, 120)} /></span>{/if}
    </li>
  {/each}
</ul>

<style>
  .several {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s2) var(--s6);
  }
  p {
    font-size: 2rem;
    font-weight: var(--bold);
    line-height: 1.5;
    letter-spacing: -0.02em;
    overflow-wrap: anywhere;
  }
  svg {
    display: block;
    width: 0;
    min-width: 100%;
    border-radius: 3px;
    background: var(--line);
    fill: var(--mark, var(--series-1));
    stroke: none;
  }
  .warning {
    --mark: var(--warn-mark);
    color: var(--warn-text);
  }
  .critical {
    --mark: var(--bad-mark);
    color: var(--bad-text);
  }
  @container panel (max-width: 700px) {
    .several p {
      font-size: var(--size-title);
    }
  }
  @media (max-width: 699px) {
    p {
      font-size: var(--size-title);
    }
  }
</style>
