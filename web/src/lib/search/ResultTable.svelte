<!-- Rows of any shape as a table, such as the result of `stats`. -->
<script lang="ts">
  import { plural } from '$lib/format';
  import { traceOf } from '$lib/traces/id';
  import TraceLink from '$lib/traces/TraceLink.svelte';
  import { columnsOf, get, text, truncate, type Row } from './row';

  let { rows, label = 'Results' }: { rows: Row[]; label?: string } = $props();

  const COLUMNS_MAX = 50;
  const CELL_LENGTH_MAX = 1000;

  const all = $derived(columnsOf(rows));
  const columns = $derived(
    all.slice(0, COLUMNS_MAX).map((name) => ({
      name,
      numeric: rows.every((row) => /^(?:-?\d+(?:\.\d+)?(?:e[+-]?\d+)?)?$/.test(text(get(row, name)))),
    })),
  );
</script>

<!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls, so the keyboard must reach it) -->
<div class="scroll" role="region" aria-label={label} tabindex="0">
  <table>
    <thead>
      <tr>
        {#each columns as { name, numeric } (name)}
          <th scope="col" class:num={numeric}>{name || '(no name)'}</th>
        {/each}
      </tr>
    </thead>
    <tbody>
      {#each rows as row, at (at)}
        {@const traceField = traceOf(row)?.field}
        <tr>
          {#each columns as { name, numeric } (name)}
            {@const value = truncate(text(get(row, name)), CELL_LENGTH_MAX)}
            {#if name === traceField}<td class="trace"><TraceLink {row}>{value}</TraceLink></td>{:else}
              <td class:num={numeric} class:long={value.length > 40} class:muted={!value}>{value || '(empty)'}</td>{/if}
          {/each}
        </tr>
      {/each}
    </tbody>
  </table>
  {#if all.length > COLUMNS_MAX}
    <p class="note">
      {plural(all.length - COLUMNS_MAX, 'more column')} not shown. Choose columns with <code>| fields</code>.
    </p>
  {/if}
</div>

<style>
  .scroll {
    min-height: 0;
    max-height: 100%;
    overflow: auto;
    outline-offset: -2px;
  }
  table {
    min-width: min(100%, 32rem);
    border-collapse: separate;
    border-spacing: 0;
    font: var(--size-note) / 1.5 var(--mono);
  }
  th,
  td {
    padding: 6px var(--s4);
    border-bottom: 1px solid var(--line);
    vertical-align: top;
    white-space: nowrap;
  }
  th {
    position: sticky;
    top: 0;
    background: var(--surface);
    color: var(--text-2);
    font-weight: var(--bold);
  }
  th:not(.num) {
    text-align: start;
  }
  .trace {
    padding-block: 3px;
  }
  .long {
    min-width: 40ch;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  tbody tr:hover {
    background: var(--inset);
  }
  p {
    padding: var(--s2) var(--s4);
  }
</style>
