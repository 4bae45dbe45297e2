<!-- The events of a search, grouped by the template of their message. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber, plural } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { Checkbox, Loaded, Table, Text } from '#lib/ui/index.ts';
  import Sparkline from '#lib/ui/Sparkline.svelte';
  import Completeness from './Completeness.svelte';
  import { loadPatterns, PATTERNS_MAX, PLACEHOLDER, selectPattern, type Pattern } from './patterns';
  import { eventScope, type Search } from './results.svelte';

  let { search }: { search: Search } = $props();

  const EXAMPLE_LENGTH_MAX = 400;
  const columns = [
    'Pattern',
    { label: 'Events', numeric: true },
    { label: 'Errors', numeric: true },
    'Trend',
    { label: 'Actions', hidden: true },
  ];

  let rarestFirst = $state(false);
  const scope = $derived({ ...eventScope(search), archive: search.archive });
  const found = resource((signal) => loadPatterns(scope, rarestFirst, signal));

  function select(pattern: Pattern, exclude: boolean) {
    const q = selectPattern(scope.q, pattern, found.data?.patterns ?? [], exclude);
    void setParams({ q, patterns: exclude || null });
  }
</script>

<div class="patterns" aria-busy={found.loading}>
  <Loaded resource={found}>
    {#snippet children({ answer, patterns })}
      <div class="row">
        <span role="status">
          {#if found.outdated}Finding patterns…
          {:else if answer.cursor}The {PATTERNS_MAX} {rarestFirst ? 'rarest' : 'most frequent'} patterns
          {:else}{plural(patterns.length, 'pattern')}{/if}
        </span>
        {#if !answer.complete}<Completeness {answer} />{/if}
        <Checkbox label="Rarest first" bind:checked={rarestFirst} />
      </div>
      <Table label="Patterns" {columns} rows={patterns}>
        {#snippet row(pattern)}
          <th scope="row">
            <button
              type="button"
              class="template"
              title={pattern.example.slice(0, EXAMPLE_LENGTH_MAX)}
              onclick={() => select(pattern, false)}
            >
              {#each (pattern.template || '(no message)').split(PLACEHOLDER) as text, at (at)}
                {#if at}<span class="value">{PLACEHOLDER}</span>{/if}<Text {text} />
              {/each}
            </button>
          </th>
          <td>{formatNumber(pattern.events)}</td>
          <td class={{ bad: pattern.errors > 0 }}>{formatNumber(pattern.errors)}</td>
          <td><Sparkline values={pattern.trend} /></td>
          <td><button class="button" type="button" onclick={() => select(pattern, true)}>Exclude</button></td>
        {/snippet}
      </Table>
    {/snippet}
  </Loaded>
</div>

<style>
  .patterns {
    padding-inline: var(--gutter);
  }
  th {
    width: 100%;
  }
  td {
    white-space: nowrap;
  }
  .template {
    width: 100%;
    min-height: var(--touch);
    padding: 0;
    border: 0;
    background: none;
    font: var(--size-note) var(--mono);
    text-align: start;
    overflow-wrap: anywhere;
    cursor: pointer;
  }
  .template:hover {
    text-decoration: underline;
  }
  .value {
    border-radius: var(--round-small);
    background: var(--inset);
    color: var(--text-2);
  }
  .bad {
    color: var(--bad-text);
  }
</style>
