<!-- The errors in the logs of a service or a host, grouped by the pattern of their message. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { delayRefresh } from '#lib/dashboards/view.svelte.ts';
  import { formatNumber } from '#lib/format.ts';
  import type { Period } from '#lib/metrics/api.ts';
  import { href } from '#lib/nav.ts';
  import Completeness from '#lib/search/Completeness.svelte';
  import { loadPatterns, selectPattern } from '#lib/search/patterns.ts';
  import { truncate } from '#lib/search/row.ts';
  import { absoluteRange } from '#lib/search/url.ts';
  import { Card, Empty, Loaded, Table, Text } from '#lib/ui/index.ts';
  import Sparkline from '#lib/ui/Sparkline.svelte';
  import { FAILED } from './api';

  let { filter, period }: { filter: string; period: Period } = $props();

  const SHOWN_MAX = 8;
  const COLUMNS = ['Message', { label: 'Lines', numeric: true }, 'Trend'];

  const search = $derived({ q: `${filter} ${FAILED.logs}`, ...absoluteRange(period.from, period.to) });
  const found = resource((signal) => delayRefresh(loadPatterns(search, false, signal)));
</script>

<Card title="Most frequent errors" flush>
  {#snippet actions()}
    {#if found.data?.answer.complete === false}<Completeness answer={found.data.answer} />{/if}
    {#if found.data?.patterns.length}
      <a class="link" href={href('/search', { ...search, patterns: true })}>All errors</a>
    {/if}
  {/snippet}
  <Loaded resource={found}>
    {#snippet children({ patterns })}
      {#if patterns.length > 0}
        <Table label="Most frequent errors" columns={COLUMNS} rows={patterns.slice(0, SHOWN_MAX)}>
          {#snippet row(pattern)}
            <th scope="row">
              <a
                class="mono"
                data-dense
                href={href('/search', { ...search, q: selectPattern(search.q, pattern, patterns, false) })}
              >
                <Text text={truncate(pattern.template, 300) || '(no message)'} />
              </a>
            </th>
            <td>{formatNumber(pattern.events)}</td>
            <td><Sparkline values={pattern.trend} /></td>
          {/snippet}
        </Table>
      {:else}
        <Empty title="No errors were logged in this time range" />
      {/if}
    {/snippet}
  </Loaded>
</Card>

<style>
  th {
    width: 100%;
  }
  .mono {
    display: block;
    font-weight: normal;
    line-height: var(--row);
    overflow-wrap: anywhere;
  }
</style>
