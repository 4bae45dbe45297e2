<!-- The most frequent values of one field, of which several can be ticked or excluded. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber } from '#lib/format.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import { Icon, Loaded, reveal, Severity, Text } from '#lib/ui/index.ts';
  import { withoutSelection } from './facets';
  import { fetchValues, type Scope } from './query';
  import { truncate, type FieldActions } from './row';
  import { escapePattern } from './terms';
  import { fieldName, FILTER_LENGTH_MAX, quote } from './vql';

  interface Props {
    scope: Scope;
    field: string;
    selected: string[];
    isList: boolean;
    actions: FieldActions;
  }
  let { scope, field, selected, isList, actions }: Props = $props();

  const FEW = 5;
  let limit = $state(FEW);
  let wanted = $state('');
  const typed = debounced(() => wanted.trim());
  // A filter matches the items of a list, not the list as a whole.
  const pipes = $derived(isList ? `\n| unroll by (${fieldName(field)})` : '');
  const counts = resource((signal) => {
    const narrowing = typed.value && `\n| where ${fieldName(field)}:~${quote(`(?i)${escapePattern(typed.value)}`)}`;
    const q = (withoutSelection(scope.q, field).trim() || '*') + pipes + narrowing;
    return fetchValues({ ...scope, q }, field, limit, signal);
  });
  /** A ticked value is listed even if it is rare. */
  const listed = $derived.by((): { value: string; hits?: number }[] => {
    const frequent = counts.data?.values ?? [];
    const rare = selected.filter((value) => !frequent.some((entry) => entry.value === value));
    return [...frequent, ...rare.map((value) => ({ value }))];
  });
</script>

{#if limit > FEW}
  <input
    class="input"
    type="search"
    aria-label="Find a value of {field}"
    placeholder="Find a value"
    bind:value={wanted}
  />
{/if}
<Loaded resource={counts}>
  {#snippet children({ values, more })}
    <ul aria-label="Values of {field}">
      {#each listed as { value, hits }, at (at)}
        {const label = $derived(reveal(truncate(value, 120)) || '(empty)')}
        {const isSelected = $derived(selected.includes(value))}
        {const disabled = $derived(value.length > FILTER_LENGTH_MAX)}
        <li>
          <button
            class="value mono"
            type="button"
            title={label}
            aria-pressed={isSelected}
            {disabled}
            onclick={() => actions.toggleValue(field, value)}
          >
            {#if hits}<span class="bar" style:width="{(hits / values[0].hits) * 100}%"></span>{/if}
            <span class="box">
              {#if isSelected}<Icon name="check" />{/if}
            </span>
            <span class="label">
              {#if field === 'level'}<Severity level={label} />{:else}<Text text={truncate(value, 120) || label} />{/if}
            </span>
            {#if hits}<span class="muted">{formatNumber(hits)}</span>{/if}
          </button>
          <button
            class="icon-button"
            type="button"
            title="Exclude"
            aria-label="Exclude {field} {label}"
            data-exclude
            {disabled}
            onclick={() => actions.filter(field, value, true)}
          >
            <Icon name="minus" />
          </button>
        </li>
      {/each}
    </ul>
    {#if more && limit < 500}
      <button class="more text-button" type="button" onclick={() => (limit *= 5)}>
        More values<span class="sr-only">&nbsp;of {field}</span>
      </button>
    {/if}
  {/snippet}
</Loaded>

<style>
  ul {
    padding-bottom: var(--s1);
  }
  li {
    display: flex;
  }
  .value {
    position: relative;
    min-height: var(--row);
    border: 0;
    border-radius: var(--round-small);
    background: none;
    text-align: start;
    outline-offset: -2px;
    cursor: pointer;
    display: flex;
    flex: 1;
    align-items: center;
    gap: var(--s2);
    min-width: 0;
    padding: 0 var(--s1);
  }
  .value:hover {
    background: var(--inset);
  }
  .box {
    display: grid;
    flex: none;
    place-content: center;
    width: 14px;
    height: 14px;
    border: 1px solid var(--edge);
    border-radius: var(--round-small);
    background: var(--surface);
  }
  [aria-pressed='true'] .box {
    border-color: var(--accent);
    background: var(--accent);
    color: var(--on-accent);
  }
  .label {
    flex: 1;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .value > span {
    position: relative;
  }
  .value > .bar {
    position: absolute;
    inset: 2px auto 2px 0;
    border-radius: var(--round-small);
    background: color-mix(in srgb, var(--neutral-mark) 14%, transparent);
  }
  .more {
    margin-bottom: var(--s1);
    padding: 0 var(--s1);
  }
</style>
