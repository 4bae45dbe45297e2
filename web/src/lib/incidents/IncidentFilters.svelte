<!-- The filters of the incident list. Their state is the URL. -->
<script lang="ts">
  import { page } from '$app/state';
  import { capitalize } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { describeMatcher } from '#lib/rules/titles.ts';
  import { Icon } from '#lib/ui/index.ts';
  import { SEVERITIES, UNRESOLVED } from './api';
  import FilterBar from './FilterBar.svelte';
  import FilterField from './FilterField.svelte';

  const STATES = [
    { value: '', label: 'Unresolved' },
    ...[...UNRESOLVED, 'resolved', 'all'].map((value) => ({ value, label: capitalize(value) })),
  ];
  const MINIMUM = [
    { value: '', label: 'Any' },
    ...SEVERITIES.slice(0, -1).map((value) => ({ value, label: capitalize(value) })),
  ];

  const chips = $derived([...page.url.searchParams].filter(([name]) => name === 'rule' || name === 'label'));

  function remove(name: string, value: string) {
    setParams({ [name]: page.url.searchParams.getAll(name).filter((other) => other !== value), page: null });
  }
</script>

<FilterBar>
  <FilterField name="q" label="Filter" placeholder="Title, host, user or assignee" />
  <FilterField name="state" label="State" options={STATES} />
  <FilterField name="severity" label="Min. severity" options={MINIMUM} />
</FilterBar>
{#if chips.length}
  <div class="row">
    {#each chips as [name, value], index (index)}
      <button type="button" class="button" onclick={() => remove(name, value)}>
        <span class="sr-only">Remove filter</span>
        <span class="mono">{describeMatcher(name === 'rule' ? `rule=${value}` : value)}</span>
        <Icon name="close" />
      </button>
    {/each}
  </div>
{/if}

<style>
  button {
    max-width: 100%;
    white-space: normal;
    overflow-wrap: anywhere;
  }
</style>
