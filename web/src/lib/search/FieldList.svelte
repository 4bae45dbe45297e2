<!-- The fields of the matching events with their counts. A field unfolds to its most frequent values. -->
<script lang="ts">
  import { formatNumber } from '#lib/format.ts';
  import { Icon, Text } from '#lib/ui/index.ts';
  import { selectedValues } from './facets';
  import FieldValues from './FieldValues.svelte';
  import type { Results } from './results.svelte';
  import { storedNames } from './common';
  import { get, type FieldActions } from './row';

  let { query, results, actions }: { query: string; results: Results; actions: FieldActions } = $props();

  const STEP = 50;
  let search = $state('');
  let limit = $state(STEP);
  let toggled = $state.raw(new Map<string, boolean>());

  const FEATURED = ['level', 'host', 'service'] as const;
  const all = $derived(results.fields?.fields ?? []);
  const common = $derived(
    FEATURED.flatMap((name) => {
      const stored = all.filter((field) => storedNames(name).includes(field.name));
      // An event may have several of the stored names, so their counts cannot be added.
      const hits = stored.length === 1 && stored[0].name === name ? stored[0].hits : undefined;
      return stored.length ? [{ name, hits }] : [];
    }),
  );
  const featured = $derived<string[]>(common.map(({ name }) => name));
  const found = $derived.by(() => {
    const others = all.filter(({ name }) => !featured.includes(name));
    return [...common, ...others].filter(({ name }) => name.toLowerCase().includes(search.toLowerCase()));
  });
  const scope = $derived(results.counted);
</script>

<h2 class="sr-only">Fields</h2>
<input class="input" type="search" placeholder="Find a field" aria-label="Find a field" bind:value={search} />
<ul data-dense>
  {#each found.slice(0, limit) as { name, hits } (name)}
    {const selected = $derived(selectedValues(query, name))}
    {const open = $derived(toggled.get(name) ?? (featured.includes(name) || selected.length > 0))}
    <li>
      <div class="field">
        <button
          class="name"
          type="button"
          aria-expanded={open}
          onclick={() => (toggled = new Map([...toggled, [name, !open]]))}
        >
          <Icon name={open ? 'down' : 'right'} />
          <strong><Text text={name} /></strong>
          {#if hits !== undefined}
            <span class="note">{formatNumber(hits)}<span class="sr-only">&nbsp;events</span></span>
          {/if}
        </button>
        <button
          class="icon-button"
          type="button"
          title="Show as column"
          aria-label="Show {name} as column"
          aria-pressed={actions.columns.includes(name)}
          onclick={() => actions.toggleColumn(name)}
        >
          <Icon name="table" />
        </button>
      </div>
      {#if open && scope}
        <FieldValues
          {scope}
          {selected}
          field={name}
          isList={results.rows.some((row) => Array.isArray(get(row, name)))}
          {actions}
        />
      {/if}
    </li>
  {/each}
</ul>
{#if found.length > limit}
  <button class="button ghost" type="button" onclick={() => (limit += 4 * STEP)}>
    Show more fields ({found.length - limit})
  </button>
{:else if !found.length}
  <p class="note">
    {#if all.length}No field name contains “{search}”.{:else if results.running}Loading fields…{:else}Fields appear here
      when a query finds events.{/if}
  </p>
{:else if results.fields?.more}
  <p class="note">Only the {formatNumber(all.length)} most frequent fields are listed.</p>
{/if}

<style>
  li + li {
    border-top: 1px solid var(--line);
  }
  .field {
    display: flex;
    align-items: center;
  }
  .name {
    position: relative;
    display: flex;
    flex: 1;
    align-items: center;
    gap: 2px;
    min-width: 0;
    min-height: max(30px, var(--row));
    padding: 0 var(--s1) 0 0;
    border: 0;
    background: none;
    text-align: start;
    outline-offset: -2px;
    cursor: pointer;
  }
  strong {
    flex: 1;
    overflow-wrap: anywhere;
  }
  [aria-pressed='true'] {
    background: var(--selected);
    color: var(--accent);
  }
  p {
    padding-block: var(--s2);
  }
</style>
