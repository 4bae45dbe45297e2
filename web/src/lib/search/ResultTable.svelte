<!-- Rows of any shape as a table, such as the result of `stats`. A heading sorts, and a value filters. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { Thresholds } from '#lib/dashboards/schema.ts';
  import ThresholdMark from '#lib/dashboards/ThresholdMark.svelte';
  import { levelOf } from '#lib/dashboards/thresholds.ts';
  import { formatResult, type Unit } from '#lib/dashboards/units.ts';
  import { formatTime, plural } from '#lib/format.ts';
  import { traceOf } from '#lib/traces/id.ts';
  import TraceLink from '#lib/traces/TraceLink.svelte';
  import { ErrorMessage, Icon, Text } from '#lib/ui/index.ts';
  import { columnsOf, get, text, truncate, type Row, type Value } from './row';
  import { FILTER_LENGTH_MAX } from './vql';

  interface Props {
    rows: Row[];
    label?: string;
    /** Of the columns that hold measurements. */
    units?: Map<string, Unit>;
    thresholds?: Thresholds;
    /** Given if `rows` are only the first of a result, which the node must then sort. */
    fetchSorted?: (column: string, descending: boolean, signal: AbortSignal) => Promise<Row[]>;
    onfilter?: (row: Row, column: string, exclude: boolean) => void;
  }
  let { rows, label = 'Results', units, thresholds, fetchSorted, onfilter }: Props = $props();

  const COLUMNS_MAX = 50;
  const CELL_LENGTH_MAX = 1000;
  const TIMESTAMP = /^\d{4}-\d\d-\d\dT[\d:]{8}(\.\d{1,3})?\d*Z$/;
  const collator = new Intl.Collator('en', { numeric: true });

  const all = $derived(columnsOf(rows));
  const columns = $derived(
    all.slice(0, COLUMNS_MAX).map((name) => ({
      name,
      numeric: rows.every((row) => /^(?:-?\d+(?:\.\d+)?(?:e[+-]?\d+)?)?$/.test(text(get(row, name)))),
    })),
  );

  let chosen = $state.raw<{ name: string; numeric: boolean; descending: boolean }>();
  const sorting = $derived(chosen && all.includes(chosen.name) ? chosen : undefined);
  const fetched = resource(async (signal) => sorting && fetchSorted?.(sorting.name, sorting.descending, signal));
  const sorted = $derived.by(() => {
    if (!sorting) return rows;
    if (fetchSorted) return fetched.data ?? rows;
    const { name, numeric, descending } = sorting;
    return rows.toSorted((one, other) => {
      const [a, b] = [one, other].map((row) => text(get(row, name)));
      const order = numeric ? Number(a) - Number(b) : compareTexts(a, b);
      // Empty cells come last in either direction.
      return Number(!a) - Number(!b) || (descending ? -order : order);
    });
  });

  function compareTexts(a: string, b: string): number {
    return TIMESTAMP.test(a) && TIMESTAMP.test(b) ? Date.parse(a) - Date.parse(b) : collator.compare(a, b);
  }

  /** Numbers begin with the largest. */
  function sortBy(name: string, numeric: boolean) {
    chosen = { name, numeric, descending: sorting?.name === name ? !sorting.descending : numeric };
  }

  const isMeasured = (value: Value | undefined, column: string): value is number =>
    typeof value === 'number' && (units?.has(column) || !Number.isInteger(value));

  function show(value: Value | undefined, column: string): string {
    if (isMeasured(value, column)) return formatResult(value, units?.get(column));
    const [time, fraction = ''] = TIMESTAMP.exec(text(value)) ?? [];
    return time ? formatTime(time) + fraction : truncate(text(value), CELL_LENGTH_MAX) || '(empty)';
  }
</script>

<ErrorMessage error={fetched.error} retry={fetched.reload} />
<!-- svelte-ignore a11y_no_noninteractive_tabindex (it scrolls, so the keyboard must reach it) -->
<div class="scroll" role="region" aria-label={label} aria-busy={fetched.loading} tabindex="0" data-dense>
  <table>
    <thead>
      <tr>
        {#each columns as { name, numeric } (name)}
          {const order = $derived(sorting?.name === name ? sorting : undefined)}
          <th scope="col" class={{ num: numeric }} aria-sort={order && (order.descending ? 'descending' : 'ascending')}>
            <button class="plain" type="button" onclick={() => sortBy(name, numeric)}>
              {name || '(no name)'}{#if order}<Icon name={order.descending ? 'down' : 'up'} />{/if}
            </button>
          </th>
        {/each}
      </tr>
    </thead>
    <tbody>
      {#each sorted as row, at (at)}
        {const traceField = $derived(traceOf(row)?.field)}
        <tr class={{ anomaly: row.anomaly === true }}>
          {#each columns as { name, numeric } (name)}
            {const value = $derived(get(row, name))}
            {const exact = $derived(text(value))}
            {const shown = $derived(show(value, name))}
            <!-- The label keeps the buttons out of what is read for a row. -->
            <td
              aria-label={isMeasured(value, name) ? undefined : shown}
              class={{ num: numeric, long: shown.length > 40, muted: !exact }}
            >
              {#if name === traceField}
                <TraceLink {row}>{shown}</TraceLink>
              {:else if isMeasured(value, name)}
                <ThresholdMark level={levelOf(value, thresholds)} /><span title={exact}>{shown}</span>
              {:else if onfilter && !units?.has(name) && exact.length <= FILTER_LENGTH_MAX}
                <div class="value">
                  <button
                    class="plain"
                    type="button"
                    title="Filter by this value"
                    onclick={() => onfilter(row, name, false)}
                  >
                    <span><Text text={shown} /></span>
                  </button>
                  {#if name !== '_time'}
                    <button
                      class="icon-button"
                      type="button"
                      title="Exclude this value"
                      aria-label="Exclude {truncate(shown, 60)}"
                      onclick={() => onfilter(row, name, true)}
                    >
                      <Icon name="minus" />
                    </button>
                  {/if}
                </div>
              {:else}
                <Text text={shown} />
              {/if}
            </td>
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
    max-height: var(--table-height, 344px);
    margin-bottom: var(--s2);
    overflow: auto;
    outline-offset: -2px;
  }
  table {
    min-width: var(--table-width, 100%);
    border-collapse: separate;
    border-spacing: 0;
    font: var(--size-note) / 1.5 var(--mono);
  }
  th,
  td {
    height: 31px;
    padding: 3px var(--gutter);
    border-bottom: 1px solid var(--line);
    white-space: nowrap;
  }
  th {
    position: sticky;
    z-index: 1;
    top: 0;
    background: var(--surface);
    color: var(--text-2);
    font-weight: var(--bold);
  }
  th:not(.num) {
    text-align: start;
  }
  .plain {
    display: inline-flex;
    align-items: center;
    gap: var(--s1);
    min-width: var(--row);
    min-height: var(--row);
    padding: 0;
    border: 0;
    background: none;
    text-align: start;
    white-space: inherit;
    user-select: text;
    cursor: pointer;
  }
  .plain:hover {
    text-decoration: underline;
  }
  .num .plain {
    justify-content: end;
  }
  .value {
    display: flex;
    gap: var(--s1);
  }
  .num .value {
    flex-direction: row-reverse;
  }
  @media (hover: hover) {
    td:not(:hover, :focus-within) .icon-button {
      opacity: 0;
    }
  }
  .anomaly {
    background: var(--bad-soft);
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
