<!-- Series as a table. A click on a heading sorts by its column. -->
<script lang="ts">
  import type { Thresholds } from '#lib/dashboards/schema.ts';
  import ThresholdMark from '#lib/dashboards/ThresholdMark.svelte';
  import { levelOf } from '#lib/dashboards/thresholds.ts';
  import { truncate } from '#lib/search/row.ts';
  import { Icon, Text } from '#lib/ui/index.ts';
  import { sortRows, type SeriesTable, type Sorting } from './series';

  let {
    label,
    table,
    tall,
    thresholds,
  }: { label: string; table: SeriesTable; tall: boolean; thresholds?: Thresholds } = $props();

  const LABEL_LENGTH_MAX = 1000;

  let sorting = $state.raw<Sorting>();
  const rows = $derived(sortRows(table, sorting));

  /** Numbers begin with the largest. */
  function sortBy({ name, numeric }: SeriesTable['columns'][number]) {
    sorting = { column: name, descending: sorting?.column === name ? !sorting.descending : numeric };
  }
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls, so the keyboard must reach it) -->
<div class={{ tall }} role="region" aria-label={label} tabindex="0" data-dense>
  <table>
    <thead>
      <tr>
        {#each table.columns as column, index (index)}
          {const order = $derived(sorting?.column === column.name ? sorting : undefined)}
          <th
            scope="col"
            class={{ num: column.numeric }}
            aria-sort={order && (order.descending ? 'descending' : 'ascending')}
          >
            <button type="button" onclick={() => sortBy(column)}>
              <Text text={column.name} />{#if order}<Icon name={order.descending ? 'down' : 'up'} />{/if}
            </button>
          </th>
        {/each}
      </tr>
    </thead>
    <tbody>
      {#each rows as row, at (at)}
        <tr>
          {#each row as { text, number }, index (index)}
            {#if table.columns[index].numeric}<td class="num">
                <ThresholdMark level={levelOf(number, thresholds)} /><Text {text} />
              </td>
            {:else}<td class={{ long: text.length > 60 }}><Text text={truncate(text, LABEL_LENGTH_MAX)} /></td>{/if}
          {/each}
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
  div {
    max-height: var(--table-height, 344px);
    margin-bottom: var(--s2);
    overflow: auto;
    outline-offset: -2px;
  }
  .tall {
    max-height: 70dvh;
  }
  table {
    min-width: 100%;
    border-collapse: separate;
    border-spacing: 0;
    font: var(--size-note) / 1.5 var(--mono);
  }
  th,
  td {
    padding: 6px var(--s4);
    border-bottom: 1px solid var(--line);
    vertical-align: top;
    white-space: pre;
  }
  th {
    position: sticky;
    top: 0;
    padding-block: var(--s1);
    background: var(--surface);
    color: var(--text-2);
    white-space: nowrap;
  }
  th:not(.num) {
    text-align: start;
  }
  button {
    display: inline-flex;
    align-items: center;
    gap: var(--s1);
    min-width: var(--row);
    min-height: var(--row);
    padding: 0;
    border: 0;
    background: none;
    cursor: pointer;
  }
  .long {
    min-width: 40ch;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  tbody tr:hover {
    background: var(--inset);
  }
</style>
