<!-- What spans tell about a service: whom it calls, who calls it, and its operations. -->
<script lang="ts">
  import type { TimeRange } from '#lib/time-range.ts';
  import type { ServiceMap } from '#lib/traces/api.ts';
  import { rateFormat } from '#lib/traces/format.ts';
  import Gaps from '#lib/traces/Gaps.svelte';
  import { callRows, operationRows } from '#lib/traces/request-rows.ts';
  import RequestTable from '#lib/traces/RequestTable.svelte';
  import { Card } from '#lib/ui/index.ts';

  let { name, map, range }: { name: string; map: ServiceMap; range: TimeRange } = $props();

  const seconds = $derived((Date.parse(map.to) - Date.parse(map.from)) / 1000);
  const tables = $derived.by(() => {
    const calls = callRows(map, name);
    const callers = calls.filter(({ subject }) => subject === name).map((row) => ({ ...row, subject: undefined }));
    const callees = calls
      .filter(({ service }) => service === name)
      .map((row) => ({ ...row, service: row.subject ?? '', subject: undefined }));
    return [
      { label: 'Depends on', titles: ['Service'], rows: callees },
      { label: 'Called by', titles: ['Service'], rows: callers },
      { label: 'Operations', titles: ['Service', 'Operation'], rows: operationRows(map, name) },
    ].filter(({ rows }) => rows.length > 0);
  });
</script>

{#if tables.length > 0}<Gaps answer={map} />{/if}
{#each tables as { label, titles, rows } (label)}
  {const busiestFirst = $derived(rows.toSorted((a, b) => b.calls - a.calls))}
  <Card title={label} flush>
    <RequestTable
      {label}
      {titles}
      rows={busiestFirst}
      {range}
      formatRate={rateFormat(busiestFirst[0].calls, seconds)}
    />
  </Card>
{/each}
