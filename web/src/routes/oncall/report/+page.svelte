<!-- Pages per person, and the time to acknowledge. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { formatDuration, formatNumber, sentence } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { Card, Empty, Field, Loaded, Notice, Table, Page } from '#lib/ui/index.ts';

  const PERIODS = [
    { value: '-1d', label: 'Last 24 hours' },
    { value: '-7d', label: 'Last 7 days' },
    { value: '-30d', label: 'Last 30 days' },
  ];
  const FIGURES = ['Pages', 'Incidents', 'Acknowledged', 'Median time', 'Longest time'];
  const columns = ['Who', ...FIGURES.map((label) => ({ label, numeric: true }))];

  const from = $derived(page.url.searchParams.get('from') ?? '-7d');
  const report = resource((signal) => api.get<Api.PageReport>('/v1/oncall/report', { params: { from }, signal }), {
    live: ['incidents'],
  });
  const span = (ms: number | null) => (ms === null ? '–' : formatDuration(ms));
  const rowsOf = ({ people, receivers, total }: Api.PageReport) => [
    ...people,
    ...receivers.map((counts) => ({ ...counts, name: `${counts.name} (receiver)` })),
    { ...total, name: 'In all' },
  ];
</script>

<Page title="On-call report">
  <Card title="Pages and time to acknowledge">
    <div class="row">
      <Field label="Period" options={PERIODS} bind:value={() => from, (from) => void setParams({ from })} />
    </div>
    <Loaded resource={report}>
      {#snippet children(data)}
        {#each data.warnings as warning (warning)}<Notice tone="warn">{sentence(warning)}</Notice>{/each}
        {#if data.total.pages}
          <Table label="Pages" {columns} rows={rowsOf(data)}>
            {#snippet row({ name, pages, incidents, acknowledged, median_ms, longest_ms })}
              <th scope="row">{name}</th>
              <td>{formatNumber(pages)}</td>
              <td>{formatNumber(incidents)}</td>
              <td>{formatNumber(acknowledged)}</td>
              <td>{span(median_ms)}</td>
              <td>{span(longest_ms)}</td>
            {/snippet}
          </Table>
          <p class="note">A person's time runs from their first page about an incident to their own acknowledgement.</p>
        {:else}
          <Empty title="Nobody was paged in this period" />
        {/if}
      {/snippet}
    </Loaded>
  </Card>
</Page>
