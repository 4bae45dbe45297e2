<!-- The errors, rules, services and pages that stood out in a period. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { capitalize, formatNumber, formatTimesIn, sentence } from '#lib/format.ts';
  import Pager from '#lib/incidents/Pager.svelte';
  import { href, setParams } from '#lib/nav.ts';
  import { rulePath } from '#lib/rules/api.ts';
  import { formatNanos } from '#lib/traces/format.ts';
  import { Card, Loaded, Notice, Page, Table, Text } from '#lib/ui/index.ts';
  import Sparkline from '#lib/ui/Sparkline.svelte';
  import TimeRangePicker from '#lib/ui/TimeRangePicker.svelte';

  const SUBJECTS = { events: 'Pattern', incidents: 'Rule', pages: 'Rule', latency: 'Service' };

  const from = $derived(page.url.searchParams.get('from') ?? '-7d');
  const to = $derived(page.url.searchParams.get('to') ?? 'now');
  const report = resource((signal) => api.get<Api.Report>('/v1/report', { params: { from, to }, signal }));

  const columnsOf = (measure: Api.ReportMeasure) => [
    SUBJECTS[measure],
    { label: measure === 'latency' ? 'p95' : capitalize(measure), numeric: true },
    { label: 'Change', numeric: true },
    'Trend',
  ];

  function change({ value, previous }: Api.ReportItem): string {
    if (!previous) return 'New';
    const percent = Math.round((value / previous - 1) * 100);
    return percent ? `${percent > 0 ? '+' : '−'}${formatNumber(Math.abs(percent))}%` : 'None';
  }
</script>

<Page title="Weekly report">
  <div class="row">
    <TimeRangePicker range={{ from, to }} onchange={(range) => setParams({ ...range })} />
    <p class="note">Changes compare this period with the equally long one before it.</p>
  </div>
  <Loaded resource={report}>
    {#snippet children({ warnings, sections, rules_without_data })}
      {#each warnings as warning (warning)}<Notice tone="warn">{sentence(warning)}</Notice>{/each}
      {#each sections as { title, measure, items } (title)}
        {const format = $derived(measure === 'latency' ? formatNanos : formatNumber)}
        <Card {title}>
          {#if items.length}
            <Table label={title} columns={columnsOf(measure)} rows={items}>
              {#snippet row(item)}
                <th scope="row"><a href={href(`/${item.link}`)}><Text text={item.name} /></a></th>
                <td>{format(item.value)}</td>
                <td>{change(item)}</td>
                <td><Sparkline values={item.trend} {format} /></td>
              {/snippet}
              {#snippet detail({ example })}
                Example: <Text text={measure === 'events' ? example : formatTimesIn(example)} />
              {/snippet}
            </Table>
          {:else}
            <p class="note">None in this period.</p>
          {/if}
        </Card>
      {/each}
      {#if rules_without_data?.length}
        <Card title="Rules whose data has never arrived">
          <Pager items={rules_without_data}>
            {#snippet children(rows)}
              <Table label="Rules without data" columns={['Rule']} {rows}>
                {#snippet row({ id, title })}
                  <th scope="row"><a href={href(rulePath(id))}>{title}</a></th>
                {/snippet}
                {#snippet detail({ reason })}{sentence(reason)}{/snippet}
              </Table>
            {/snippet}
          </Pager>
        </Card>
      {/if}
    {/snippet}
  </Loaded>
</Page>

<style>
  th {
    width: 100%;
    overflow-wrap: anywhere;
  }
  a {
    display: block;
    align-content: center;
    min-height: var(--touch);
  }
  td {
    white-space: nowrap;
  }
</style>
