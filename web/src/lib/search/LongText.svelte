<!-- A value laid out for reading. A long one starts as an excerpt: laying out 256 KiB at once would block the page. -->
<script lang="ts">
  import { plural } from '#lib/format.ts';
  import { excerptOf, segmentsOf, splitLines } from '#lib/ui/segments.ts';
  import { withoutColours } from '#lib/ui/terminal.ts';
  import TextSegments from '#lib/ui/TextSegments.svelte';
  import { readable } from './readable';

  interface Props {
    value: string;
    lines?: number;
    length?: number;
    terms?: RegExp;
    format?: (value: string) => string;
  }
  let { value, lines = Infinity, length = 600, terms, format = readable }: Props = $props();

  const STEP = 32_000;
  let stepsBefore = $state(0);
  let stepsAfter = $state(0);
  let asStored = $state(false);

  const formatted = $derived(format(value));
  const isRearranged = $derived(withoutColours(formatted) !== withoutColours(value));
  const text = $derived(asStored ? value : formatted);
  const plain = $derived(withoutColours(text).trimEnd());
  const excerpt = $derived(excerptOf(plain, terms, { lines, length }));
  const start = $derived(Math.max(0, excerpt.start - stepsBefore * STEP));
  const end = $derived(Math.min(plain.length, excerpt.end + stepsAfter * STEP));
  const hidden = $derived(plain.length - end);
  const shown = $derived(splitLines(segmentsOf(text, terms, start, end)));

  /** Among several lines, one that wraps continues to the right of where it began. */
  function hangingIndent(beginning = ''): string | undefined {
    const spaces = beginning.replaceAll('\t', '  ').search(/[^ ]|$/);
    return shown.length > 1 ? `${Math.min(spaces, 12) + 2}ch` : undefined;
  }
</script>

<div data-dense>
  {#if start || stepsBefore}
    <button class="text-button" type="button" onclick={() => (stepsBefore = start ? stepsBefore + 1 : 0)}>
      {start ? `Show earlier text (${plural(start, 'character')})` : 'Hide earlier text'}
    </button>
  {/if}
  <div class="mono">
    {#each shown as segments, at (at)}
      <pre
        class={{ frame: /^\s+(?:\w+ )?\S{30}/.test(segments[0]?.text) }}
        style:--hang={hangingIndent(segments[0]?.text)}><TextSegments {segments} />{hidden && at === shown.length - 1
          ? '…'
          : ''}</pre>
    {/each}
  </div>
  <div class="row">
    {#if hidden || stepsAfter}
      <button class="text-button" type="button" onclick={() => (stepsAfter = hidden ? stepsAfter + 1 : 0)}>
        {hidden ? `Show more (${plural(hidden, 'character')} left)` : 'Show less'}
      </button>
    {/if}
    {#if isRearranged}
      <button class="text-button" type="button" onclick={() => (asStored = !asStored)}>
        {asStored ? 'Show formatted' : 'Show as stored'}
      </button>
    {/if}
  </div>
</div>

<style>
  pre {
    padding-inline-start: var(--hang, 0);
    text-indent: calc(-1 * var(--hang, 0ch));
    white-space: pre-wrap;
    overflow-wrap: anywhere;
    tab-size: 2;
  }
  /* A long path would otherwise leave its indentation alone on a line. */
  .frame {
    word-break: break-all;
  }
</style>
