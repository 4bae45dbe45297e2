<!-- The visible text of the query editor: coloured tokens, and a wavy line under a syntax error. -->
<script lang="ts">
  import { indexOfByte, type Token } from './lexer';

  interface Props {
    query: string;
    tokens: Token[];
    span?: { start: number; end: number };
  }
  let { query, tokens, span }: Props = $props();

  const pieces = $derived.by(() => {
    const from = span ? indexOfByte(query, span.start) : 0;
    const to = span ? Math.max(indexOfByte(query, span.end), from + 1) : 0;
    // The added character keeps an empty last line open, and carries the mark of an error at the very end.
    return [...tokens, { kind: 'space', text: '\u00a0', start: query.length }].flatMap(({ kind, text, start }) => {
      const [a, b] = [Math.max(from - start, 0), Math.max(to - start, 0)];
      const parts = [text.slice(0, a), text.slice(a, b), text.slice(b)];
      return parts.map((part, at) => ({ kind, text: part, wrong: at === 1 })).filter((piece) => piece.text);
    });
  });
</script>

<div aria-hidden="true">
  {#each pieces as { kind, text, wrong }, at (at)}<span data-token={kind} class={{ wrong }}>{text}</span>{/each}
</div>

<style>
  div {
    position: relative;
    padding: var(--padding);
    white-space: pre-wrap;
    overflow-wrap: anywhere;
    pointer-events: none;
  }
  /* Without width the added character never moves the last word to another line than in the textarea. */
  span:last-child {
    display: inline-block;
    width: 0;
  }
  [data-token='field'],
  [data-token='comment'] {
    color: var(--text-2);
  }
  [data-token='operator'],
  [data-token='pipe'],
  [data-token='bracket'] {
    color: var(--accent);
  }
  [data-token='string'],
  [data-token='regex'] {
    color: var(--good-text);
  }
  .wrong {
    text-decoration: underline wavy var(--bad-mark) 1.5px;
    text-decoration-skip-ink: none;
    text-underline-offset: 4px;
  }
</style>
