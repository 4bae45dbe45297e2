<!-- The panel below the query editor: the syntax error, then the suggestions. Focus stays in the editor. -->
<script lang="ts">
  import type { ApiError } from '#lib/api/index.ts';
  import { sentence } from '#lib/format.ts';
  import { Icon, Text } from '#lib/ui/index.ts';
  import type { Suggestion } from './completion';

  interface Props {
    id: string;
    suggestions: Suggestion[];
    chosen: number;
    error?: ApiError;
    onaccept: (suggestion: Suggestion) => void;
  }

  let { id, suggestions, chosen, error, onaccept }: Props = $props();

  const explanation = $derived(
    [error?.message ?? [], error?.hint ?? []]
      .flat()
      .map(sentence)
      .join(' ')
      .replace(/`([^`]*)`/g, '“$1”'),
  );
</script>

<div class="panel" data-dense>
  {#if error}
    <p id="{id}-error"><Icon name="error" /><span>{explanation}</span></p>
  {/if}
  {#if suggestions.length}
    <ul id="{id}-list" role="listbox" aria-label="Suggestions">
      {#each suggestions as suggestion, at (at)}
        <!-- svelte-ignore a11y_click_events_have_key_events (the editor handles the keys) -->
        <li
          id="{id}-{at}"
          role="option"
          aria-selected={at === chosen}
          onmousedown={(event) => event.preventDefault()}
          onclick={() => onaccept(suggestion)}
        >
          <code><Text text={suggestion.label} /></code>
          <span class="note">{suggestion.detail}</span>
          {#if at === Math.max(chosen, 0)}<kbd aria-hidden="true">Tab</kbd>{/if}
        </li>
      {/each}
    </ul>
  {/if}
</div>

<style>
  .panel {
    position: absolute;
    z-index: 6;
    top: calc(100% + var(--s1));
    width: min(100%, 34rem);
    overflow: hidden;
    border-radius: var(--round);
    background: var(--float);
    box-shadow:
      0 0 0 1px var(--line),
      var(--shadow);
    font-family: var(--sans);
    overflow-wrap: anywhere;
  }
  p {
    display: flex;
    align-items: center;
    gap: var(--s2);
    padding: 6px var(--s3);
    color: var(--bad-text);
  }
  p + ul {
    border-top: 1px solid var(--line);
  }
  li {
    display: grid;
    grid-template-columns: minmax(min(35%, 8rem), 1fr) auto 2rem;
    align-items: center;
    gap: var(--s2);
    min-height: max(28px, var(--row));
    padding: 0 var(--s3);
    cursor: pointer;
  }
  li:hover {
    background: var(--inset);
  }
  li[aria-selected='true'] {
    background: var(--selected);
    box-shadow: inset 2px 0 var(--accent);
  }
</style>
