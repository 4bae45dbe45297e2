<!-- One ranking of the cardinality report. -->
<script lang="ts">
  import { formatNumber } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { truncate } from '#lib/search/row.ts';
  import Meter from '#lib/sites/Meter.svelte';
  import { Card, Table, Text } from '#lib/ui/index.ts';
  import type { Count } from './api';

  interface Props {
    title: string;
    /** The headings of the names and of the numbers. */
    headings: [string, string];
    counts: Count[];
    /** What a share is taken of. */
    total?: number;
    format?: (value: number) => string;
    /** The query that breaks a count down. */
    queryOf: (name: string) => string;
  }
  let { title, headings, counts, total, format = formatNumber, queryOf }: Props = $props();

  const max = $derived(Math.max(...counts.map(({ value }) => value)));
</script>

<Card {title} flush>
  <Table label={title} columns={[headings[0], { label: headings[1], numeric: true }]} rows={counts}>
    {#snippet row({ name, value })}
      <td>
        <a class="link mono" href={href('/explore', { q: queryOf(name), view: 'table', unit: 'none' })}>
          <Text text={truncate(name, 200)} />
        </a>
      </td>
      <td class="count">
        {format(value)}
        {#if total}<span class="muted">· {formatNumber(Math.round((1000 * value) / total) / 10)}%</span>{/if}
        <Meter {value} {max} />
      </td>
    {/snippet}
  </Table>
</Card>

<style>
  .count {
    width: 40%;
  }
</style>
