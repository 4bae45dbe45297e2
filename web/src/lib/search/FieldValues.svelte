<!-- The most frequent values of one field, each with buttons that filter for it or exclude it. -->
<script lang="ts">
  import { resource } from '$lib/api/resource.svelte';
  import { formatNumber } from '$lib/format';
  import { Icon, Loaded, Severity } from '$lib/ui';
  import { fetchValues, type Scope } from './query';
  import { truncate, type FieldActions } from './row';
  import { fieldName, FILTER_LENGTH_MAX } from './vql';

  let { scope, field, isList, actions }: { scope: Scope; field: string; isList: boolean; actions: FieldActions } =
    $props();

  let limit = $state(5);
  // A filter matches the items of a list, not the list as a whole.
  const pipes = $derived(isList ? `\n| unroll by (${fieldName(field)})` : '');
  const counts = resource((signal) => fetchValues({ ...scope, q: scope.q + pipes }, field, limit, signal));
</script>

<Loaded resource={counts}>
  {#snippet children({ values, more })}
    <ul aria-label="Values of {field}">
      {#each values as { value, hits }, at (at)}
        {@const label = truncate(value, 120) || '(empty)'}
        {@const disabled = value.length > FILTER_LENGTH_MAX}
        <li>
          <button
            class="value mono"
            type="button"
            title="Filter for {label}"
            {disabled}
            onclick={() => actions.filter(field, value, false)}
          >
            <span class="bar" style:width="{(hits / values[0].hits) * 100}%"></span>
            <span class="label">
              {#if field === 'level'}<Severity level={label} />{:else}{label}{/if}
            </span>
            <span class="muted">{formatNumber(hits)}</span>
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
      <button class="more note" type="button" onclick={() => (limit *= 5)}>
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
  .value,
  .more {
    position: relative;
    min-height: var(--row);
    border: 0;
    border-radius: var(--round-small);
    background: none;
    text-align: start;
    outline-offset: -2px;
    cursor: pointer;
  }
  .value {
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
    color: var(--accent);
    text-decoration: underline;
  }
</style>
