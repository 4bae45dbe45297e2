<!-- Chooses any number of a variable's values. -->
<script lang="ts">
  import { truncate } from '#lib/search/row.ts';
  import { Checkbox, Icon, Popover } from '#lib/ui/index.ts';

  interface Props {
    title: string;
    options: string[];
    values: string[];
    required?: boolean;
    /** There are more values than options, so the text of the filter is offered too. */
    isIncomplete: boolean;
    onchange: (values: string[]) => void;
  }
  let { title, options, values, required, isIncomplete, onchange }: Props = $props();

  const SHOWN_MAX = 100;
  let filter = $state('');
  let open = $state(false);
  /** Follows each click at once; `values` waits for the variables that depend on this one. */
  let chosen = $derived(values);

  const found = $derived.by(() => {
    const matching = options.filter((option) => option.toLowerCase().includes(filter.toLowerCase()));
    return isIncomplete && filter && !options.includes(filter) ? [filter, ...matching] : matching;
  });

  function toggle(value: string) {
    chosen = chosen.includes(value) ? chosen.filter((other) => other !== value) : [...chosen, value];
    onchange(chosen);
  }

  function chooseOnly(only: string[]) {
    open = false;
    onchange(only);
  }
</script>

<Popover label="Values of {title}" bind:open>
  {#snippet trigger()}
    <span class="sr-only">{title}:</span>
    <span class="chosen">{chosen[0] ?? 'All'}</span>
    {#if chosen.length > 1}<span class="badge">+{chosen.length - 1}</span>{/if}
    <Icon name="down" />
  {/snippet}
  <input class="input" type="search" aria-label="Find a value" placeholder="Find a value" bind:value={filter} />
  {#if !required}
    <button class="menu-item" type="button" aria-current={chosen.length === 0} onclick={() => chooseOnly([])}>
      All
    </button>
  {/if}
  {#each found.slice(0, SHOWN_MAX) as value (value)}
    <div class="option">
      <Checkbox label={truncate(value, 80)} bind:checked={() => chosen.includes(value), () => toggle(value)} />
      <button class="button ghost note" type="button" aria-label="Only {value}" onclick={() => chooseOnly([value])}>
        Only
      </button>
    </div>
  {:else}
    <p class="note">No values in this time range.</p>
  {/each}
  {#if found.length > SHOWN_MAX || isIncomplete}<p class="note">There are more values. Type to find one.</p>{/if}
</Popover>

<style>
  .chosen {
    flex: 1;
    min-width: 72px;
    max-width: 240px;
    overflow: hidden;
    text-align: start;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .option {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    gap: var(--s2);
    padding-inline-start: var(--s3);
  }
  p {
    padding: var(--s2) var(--s3);
  }
</style>
