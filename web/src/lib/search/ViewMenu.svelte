<!-- Chooses between table and log lines, the order of events, and the columns and their order. -->
<script lang="ts">
  import { setParams } from '#lib/nav.ts';
  import { Checkbox, Icon, Popover } from '#lib/ui/index.ts';
  import type { FieldActions } from './row';
  import type { SearchUrl } from './url';
  import { splitQuery, withPipe } from './vql';

  let { url, actions }: { url: SearchUrl; actions: FieldActions } = $props();

  const OLDEST_FIRST = 'sort by _time';
  const { lines } = $derived(url);
  const query = $derived(splitQuery(url.q));
  let open = $state(false);
  // A column that is unchecked stays in the menu until it closes, so that it can be checked again.
  let listed = $state.raw<string[]>([]);
  $effect.pre(() => {
    if (!open) listed = actions.columns;
  });

  const names = $derived([...actions.columns, ...listed.filter((name) => !actions.columns.includes(name))]);

  function toggleOrder() {
    const events = query.events.trim() || '*';
    void setParams({ q: query.rest ? events : withPipe(events, OLDEST_FIRST), live: null });
  }
</script>

{#snippet mover(name: string, direction: 'left' | 'right')}
  {const position = $derived(actions.columns.indexOf(name) + (direction === 'left' ? -1 : 1))}
  {const isPossible = $derived(actions.columns.includes(name) && position >= 0 && position < actions.columns.length)}
  <button
    class="button ghost"
    type="button"
    aria-label="Move {name} {direction}"
    aria-disabled={!isPossible}
    onclick={() => isPossible && actions.moveColumn(name, position)}
  >
    <Icon name={direction} />
  </button>
{/snippet}

<Popover label={lines ? 'View: log lines' : 'View: table'} bare bind:open>
  <button class="menu-item" type="button" aria-current={!lines} onclick={() => setParams({ view: null })}>Table</button>
  <button class="menu-item" type="button" aria-current={lines} onclick={() => setParams({ view: 'lines' })}>
    Log lines with all fields
  </button>
  {#if ['', `| ${OLDEST_FIRST}`].includes(query.rest.trim())}
    <div class="order"><Checkbox label="Oldest first" checked={query.rest !== ''} onchange={toggleOrder} /></div>
  {/if}
  {#if !lines}
    <fieldset>
      <legend>Columns</legend>
      {#each names as name (name)}
        <div class="column">
          <Checkbox
            label={name}
            checked={actions.columns.includes(name)}
            disabled={name === '_time'}
            onchange={() => actions.toggleColumn(name)}
          />
          {@render mover(name, 'left')}
          {@render mover(name, 'right')}
        </div>
      {/each}
      <p class="note">Add columns from the field list or an event.</p>
    </fieldset>
  {/if}
</Popover>

<style>
  .order {
    padding-inline: var(--s3);
  }
  .column {
    display: grid;
    grid-template-columns: 1fr auto auto;
  }
  .column .button[aria-disabled='true'] {
    --ring: transparent;
    opacity: 0.4;
  }
  fieldset {
    margin: var(--s3);
  }
</style>
