<!-- Downloads the results as NDJSON or CSV, and says if the file is cut off or incomplete. -->
<script lang="ts">
  import { request, saveFile } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { formatNumber, formatTime } from '#lib/format.ts';
  import { isAllTime } from '#lib/time-range.ts';
  import { Checkbox, ErrorMessage, Icon, Notice, Popover, toast } from '#lib/ui/index.ts';
  import { escapeFormulas } from './csv';
  import { UNBOUNDED } from './query';
  import type { Search } from './results.svelte';
  import { pinRange } from './url';
  import { fieldName } from './vql';

  interface Props {
    search: Search;
    answeredAt: number;
    /** The chosen columns, if the results are a table of events. */
    columns?: string[];
  }
  let { search, answeredAt, columns }: Props = $props();

  /** The most that the node returns in one answer. */
  const ROWS_MAX = 10_000;
  let open = $state(false);
  let warnings = $state<string[]>([]);
  let allFields = $state(false);

  const projection = $derived(columns && !allFields ? `\n| fields ${columns.map(fieldName).join(', ')}` : '');

  const save = action(async (format: 'ndjson' | 'csv') => {
    const range = isAllTime(search) ? UNBOUNDED : pinRange({ from: search.from, to: search.to }, answeredAt);
    const response = await request('POST', '/v1/query', {
      ...search,
      ...range,
      q: (search.q.trim() || '*') + projection,
      format,
      limit: ROWS_MAX,
    });
    const content = format === 'csv' ? escapeFormulas(await response.text()) : await response.blob();
    saveFile(`vigil-${search.class}-${formatTime(answeredAt).replace(/\D/g, '')}.${format}`, content, 'text/csv');
    const header = (name: string) => response.headers.get(`x-vigil-${name}`);
    const reason = header('partial-reason') ?? header('missing') ?? header('problems');
    warnings = [
      header('cursor')
        ? `The file has only the first ${formatNumber(ROWS_MAX)} rows. Narrow the query or the time range.`
        : [],
      header('complete') === 'false' ? `The file may lack events: ${reason}.` : [],
    ].flat();
    open = warnings.length > 0;
    if (!open) toast('Results downloaded');
  });

  $effect(() => {
    if (!open) warnings = [];
  });
</script>

<Popover label="Download" bare bind:open>
  {#snippet trigger()}<Icon name="download" /><span data-label>Download</span>{/snippet}
  <button class="menu-item" type="button" onclick={() => save.run('ndjson')}>NDJSON (one JSON object per line)</button>
  <button class="menu-item" type="button" onclick={() => save.run('csv')}>CSV</button>
  {#if columns}
    <div>
      <Checkbox label="All fields" hint="Instead of the columns {columns.join(', ')}." bind:checked={allFields} />
    </div>
  {/if}
  <p class="note" role="status">{save.busy ? 'Downloading…' : `Up to ${formatNumber(ROWS_MAX)} rows.`}</p>
  <ErrorMessage error={save.error} />
  {#if warnings.length}<Notice tone="warn">{warnings.join(' ')}</Notice>{/if}
</Popover>

<style>
  div,
  p {
    padding: var(--s1) var(--s3) var(--s2);
  }
</style>
