<!-- A data table. On a narrow screen, each row becomes a block of labelled values. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import Text from './Text.svelte';

  type Column = { label: string; numeric?: boolean; hidden?: boolean };
  interface Props {
    label: string;
    columns: readonly (string | Column)[];
    rows: readonly T[];
    key?: (row: T) => unknown;
    /** The cells of a row. */
    row: Snippet<[T, number]>;
    /** A line of full width below the row. */
    detail?: Snippet<[T]>;
    hasDetail?: (row: T) => boolean;
  }
  let { label, columns, rows, key, row, detail, hasDetail = () => true }: Props = $props();

  const headers = $derived(columns.map((column): Column => (typeof column === 'string' ? { label: column } : column)));

  /** Gives the caller's cells the label and alignment of their column. */
  function labelCells(element: HTMLTableRowElement) {
    headers.forEach((header, index) => {
      const cell = element.cells[index];
      if (cell && index > 0 && !header.hidden) cell.dataset.label = header.label;
      cell?.toggleAttribute('data-end', Boolean(header.numeric || (header.hidden && index === headers.length - 1)));
    });
  }
</script>

<div class="frame">
  <table class={['table', { few: headers.length < 3 }]}>
    <caption class="sr-only">{label}</caption>
    <thead>
      <tr>
        {#each headers as header, index (index)}
          <th scope="col" class={{ num: header.numeric }}>
            <span class={{ 'sr-only': header.hidden }}><Text text={header.label} /></span>
          </th>
        {/each}
      </tr>
    </thead>
    <tbody>
      {#each rows as item, index (key ? key(item) : index)}
        <tr {@attach labelCells}>{@render row(item, index)}</tr>
        {#if detail && hasDetail(item)}
          <tr class="detail"><td colspan={headers.length}>{@render detail(item)}</td></tr>
        {/if}
      {/each}
    </tbody>
  </table>
</div>

<style>
  .frame {
    position: relative;
    overflow-x: auto;
  }
  .table :global([data-end]) {
    text-align: end;
  }
  .table :global([data-end] > .row) {
    justify-content: end;
  }
  .table .detail {
    border-top: 0;
  }
  .table .detail td {
    height: auto;
    padding-block: 0 var(--s2);
    color: var(--text-2);
    overflow-wrap: anywhere;
  }
  .few :global(:is(th, td)) {
    overflow-wrap: anywhere;
  }
  @media (max-width: 699px) {
    .table:not(.few) {
      &,
      tbody,
      tbody tr {
        display: block;
      }
      thead {
        position: absolute;
        width: 1px;
        height: 1px;
        overflow: hidden;
        clip-path: inset(50%);
      }
      tbody tr {
        padding: var(--s2) var(--s4);
      }
      tbody tr:first-child {
        border-top: 0;
      }
      tbody .detail {
        padding-top: 0;
      }
      tbody :global(:is(th, td)) {
        display: block;
        width: auto;
        max-width: none;
        height: auto;
        padding: 2px 0;
        text-align: start;
        overflow-wrap: anywhere;
        white-space: normal;
      }
      tbody :global([data-label]) {
        position: relative;
        min-height: 24px;
        padding-inline-start: 96px;
      }
      tbody :global([data-label]::before) {
        content: attr(data-label);
        float: inline-start;
        width: 88px;
        margin-inline-start: -96px;
        color: var(--text-2);
        font: var(--size-note) / 1.25rem var(--sans);
      }
      tbody :global([data-label]::after) {
        content: '';
        display: block;
        clear: both;
      }
      tbody :global(td:empty) {
        display: none;
      }
      tbody :global([data-end] > .row) {
        justify-content: start;
      }
    }
  }
</style>
