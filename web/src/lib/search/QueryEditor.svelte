<!-- A query input with highlighting, completion, and syntax errors marked at their position. -->
<script lang="ts" generics="Position extends Place">
  import { tick } from 'svelte';
  import type { ApiError } from '#lib/api/index.ts';
  import { announce } from '#lib/ui/index.ts';
  import InvisibleNote from '#lib/ui/InvisibleNote.svelte';
  import type { Suggestion } from './completion';
  import Highlighted from './Highlighted.svelte';
  import type { Language, Place } from './language';
  import Suggestions from './Suggestions.svelte';

  interface Props {
    value: string;
    label?: string;
    language: Language<Position>;
    /** False for a template that is not yet a valid query. */
    validate?: boolean;
    /** Called on Enter. Without it Enter inserts a line break. */
    onrun?: () => void;
  }

  let { value = $bindable(), label = 'Query', language, validate = true, onrun }: Props = $props();

  const CHECK_DELAY_MS = 400;
  const SUGGEST_DELAY_MS = 100;
  const id = $props.id();

  let input: HTMLTextAreaElement;
  let focused = $state(false);
  let dismissed = $state(false);
  let position = $state.raw<Position>();
  let offered = $state.raw<Suggestion[]>([]);
  /** The suggestion chosen with the arrow keys; -1 while Enter still means "run". */
  let chosen = $state(-1);
  let checked = $state.raw<{ query: string; error?: ApiError }>();

  const error = $derived(checked?.query === value ? checked.error : undefined);
  const suggestions = $derived(position ? offered : []);
  const open = $derived(focused && !dismissed && (suggestions.length > 0 || error !== undefined));

  export function focus() {
    input.focus();
  }

  /** Runs `task` after a pause in typing; the returned function cancels it. */
  function debounce(delay: number, task: (signal: AbortSignal) => Promise<void>) {
    const controller = new AbortController();
    const timer = setTimeout(() => task(controller.signal), delay);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }

  $effect(() => {
    const query = value;
    if (!validate || !query.trim()) return;
    return debounce(CHECK_DELAY_MS, async (signal) => {
      const found = await language.check(query, signal);
      if (signal.aborted) return;
      checked = { query, error: found };
      if (found && focused) announce(found.message);
    });
  });

  $effect(() => {
    const at = position;
    if (!at) return;
    return debounce(at.kind === 'value' ? SUGGEST_DELAY_MS : 0, async (signal) => {
      // Completion is optional: if the node cannot answer, running the query reports why.
      const found = await language.suggest(at, signal).catch(() => []);
      if (!signal.aborted) [offered, chosen] = [found, -1];
    });
  });

  function complete() {
    const next = language.positionAt(input.value, input.selectionStart);
    if (next?.kind !== position?.kind || next?.start !== position?.start) offered = [];
    [position, chosen, dismissed] = [next, -1, false];
  }

  async function accept(suggestion: Suggestion) {
    if (!position) return;
    const { start, end } = position;
    const { insert } = suggestion;
    const continues = language.continues(position, suggestion);
    value = value.slice(0, start) + insert + value.slice(end);
    position = undefined;
    await tick();
    input.setSelectionRange(start + insert.length, start + insert.length);
    if (continues) complete();
  }

  function onkeydown(event: KeyboardEvent) {
    const { key, shiftKey, ctrlKey } = event;
    if (event.isComposing) return;
    const count = open ? suggestions.length : 0;
    const suggestion = count ? suggestions[Math.max(chosen, 0)] : undefined;
    if (key === 'ArrowDown' && count) chosen = (chosen + 1) % count;
    else if (key === 'ArrowUp' && count) chosen = (Math.max(chosen, 0) + count - 1) % count;
    else if (suggestion && !shiftKey && (key === 'Tab' || (key === 'Enter' && chosen >= 0))) void accept(suggestion);
    else if (key === 'Escape' && open) [position, dismissed] = [undefined, true];
    else if (key === ' ' && ctrlKey) complete();
    else if (key === 'Enter' && !shiftKey && onrun) {
      position = undefined;
      onrun();
    } else {
      if (/^(?:ArrowLeft|ArrowRight|Home|End)$/.test(key)) position = undefined;
      return;
    }
    event.preventDefault();
    event.stopPropagation();
  }
</script>

<div class={['editor', { invalid: error }]}>
  <div class="scroller">
    <div class="layers" data-verbatim>
      <textarea
        bind:this={input}
        bind:value
        rows="1"
        placeholder={language.placeholder}
        spellcheck="false"
        autocomplete="off"
        autocapitalize="off"
        aria-label={label}
        aria-autocomplete="list"
        aria-controls={open && suggestions.length ? `${id}-list` : undefined}
        aria-activedescendant={open && chosen >= 0 ? `${id}-${chosen}` : undefined}
        aria-invalid={error !== undefined}
        aria-describedby={open && error ? `${id}-error` : undefined}
        oninput={complete}
        onpointerdown={() => (position = undefined)}
        onfocus={() => ([focused, dismissed] = [true, false])}
        onblur={() => ([focused, position] = [false, undefined])}
        {onkeydown}></textarea>
      <Highlighted query={value} tokens={language.tokenize(value)} span={error?.span} />
    </div>
    <InvisibleNote text={value} />
  </div>
  {#if open}
    <Suggestions {id} {suggestions} {chosen} {error} onaccept={accept} />
  {/if}
</div>

<style>
  .editor {
    --padding: 12px var(--s3);
    position: relative;
    min-width: 0;
    border-radius: var(--round);
    background: var(--surface);
    box-shadow: inset 0 0 0 1px var(--edge);
    font: var(--size-body) / 1.25rem var(--mono);
  }
  .scroller {
    max-height: min(30dvh, 12rem);
    overflow-y: auto;
    border-radius: inherit;
  }
  .layers {
    position: relative;
    border-radius: inherit;
  }
  .invalid {
    box-shadow: inset 0 0 0 1px var(--bad-mark);
  }
  /* The highlighted copy gives the editor its height; the textarea lies behind it and only shows caret and selection. */
  textarea {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    margin: 0;
    padding: var(--padding);
    border: 0;
    border-radius: inherit;
    outline-offset: -2px;
    background: none;
    color: transparent;
    caret-color: var(--text);
    font: inherit;
    letter-spacing: inherit;
    overflow: hidden;
    overflow-wrap: anywhere;
    resize: none;
  }
  textarea:placeholder-shown {
    color: var(--text);
    white-space: nowrap;
  }
  textarea::placeholder {
    color: var(--text-2);
    font-style: italic;
    opacity: 1;
  }
  textarea::selection {
    background: var(--selected);
  }
</style>
