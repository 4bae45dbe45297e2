<!-- Lists recent searches, to run one again. -->
<script lang="ts">
  import { capitalize, formatAgo } from '#lib/format.ts';
  import type { Params } from '#lib/nav.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { describeRange } from '#lib/time-range.ts';
  import { Icon, Popover, Text } from '#lib/ui/index.ts';
  import { clearHistory, readHistory, removeFromHistory, type PastSearch } from './history';
  import { truncate } from './row';

  let { onrun }: { onrun: (params: Params) => void } = $props();

  let open = $state(false);
  let wanted = $state('');
  let input = $state<HTMLElement>();
  let searches = $derived(open ? readHistory() : []);
  const found = $derived(searches.filter(({ q }) => q.toLowerCase().includes(wanted.toLowerCase())));

  function run({ q, from, to, class: eventClass }: PastSearch) {
    open = false;
    wanted = '';
    onrun({ q, from, to, class: eventClass, event: null, live: null });
  }

  function change(edit: () => void) {
    input?.focus();
    edit();
    searches = readHistory();
  }

  shortcuts('History', [{ keys: 'h', label: 'Recent searches', run: () => (open = true) }]);
</script>

<Popover label="History" icon="history" wide bind:open>
  {#snippet trigger()}<span data-label>History</span>{/snippet}
  <div class="history">
    <input
      class="input"
      type="search"
      aria-label="Find a recent search"
      placeholder="Find a recent search"
      bind:this={input}
      bind:value={wanted}
    />
    <ul>
      {#each found as search, at (at)}
        {const query = $derived(truncate(search.q, 300))}
        <li>
          <button class="menu-item" type="button" onclick={() => run(search)}>
            <code><Text text={query} /></code>
            <span class="note">{capitalize(search.class)} · {describeRange(search)} · {formatAgo(search.at)}</span>
          </button>
          <button
            class="button ghost"
            type="button"
            aria-label="Forget {query}"
            title="Forget"
            onclick={() => change(() => removeFromHistory(search))}
          >
            <Icon name="close" />
          </button>
        </li>
      {/each}
    </ul>
    <div class="row">
      <p class="note">
        {wanted && !found.length
          ? 'No recent search contains this.'
          : 'This browser keeps your searches until you sign out.'}
      </p>
      {#if searches.length}<button class="button ghost" type="button" onclick={() => change(clearHistory)}>
          Clear history
        </button>{/if}
    </div>
  </div>
</Popover>

<style>
  .history {
    --face: var(--row-wide);
    width: 32rem;
    max-width: 100%;
  }
  li {
    display: flex;
  }
  .menu-item {
    display: grid;
    align-content: center;
    gap: 0;
    padding-block: var(--s1);
  }
  p {
    flex: 1;
    padding: var(--s1) var(--s3);
  }
</style>
