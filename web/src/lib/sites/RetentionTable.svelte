<!-- The retention rule of each class that is in use, with what is stored and what expires. -->
<script lang="ts">
  import type * as Api from '#lib/api/types.ts';
  import { capitalize, formatBytes, formatNumber } from '#lib/format.ts';
  import { Table, Time } from '#lib/ui/index.ts';
  import Meter from './Meter.svelte';
  import { formatAge } from './text';

  let { classes }: { classes: Api.ClassRetention[] } = $props();

  const numeric = (label: string) => ({ label, numeric: true });
  const columns = [
    'Class',
    'Kept for',
    'Size',
    'Oldest',
    ...['Events', 'Expire in 24 h', 'In 7 days', 'Expired'].map(numeric),
  ];

  const isUsed = (rule: Api.ClassRetention) =>
    rule.class === 'logs' || rule.records + rule.retired > 0 || rule.age_s !== null || rule.size !== null;
</script>

<Table
  label="Retention by class"
  {columns}
  rows={classes.filter(isUsed).reverse()}
  key={(rule) => rule.class}
  hasDetail={(rule) => rule.protected.length > 0}
>
  {#snippet row(rule)}
    <th scope="row">{capitalize(rule.class)}</th>
    <td>{rule.age_s !== null ? formatAge(rule.age_s) : rule.size !== null ? 'Until full' : 'Forever'}</td>
    <td>
      <div>
        {formatBytes(rule.bytes)}
        {#if rule.size !== null}of {formatBytes(rule.size)}<Meter value={rule.bytes} max={rule.size} />{/if}
      </div>
    </td>
    <td>
      {#if rule.held_from}<Time value={rule.held_from} format="date" />{:else}–{/if}
    </td>
    <td class="num">{formatNumber(rule.records)}</td>
    <td class="num">{formatNumber(rule.next_24h.records)}</td>
    <td class="num">{formatNumber(rule.next_7d.records)}</td>
    <td class="num">{formatNumber(rule.retired)}</td>
  {/snippet}
  {#snippet detail(rule)}
    {#each rule.protected as { by, from }, at (at)}
      <p>Expired events from <Time value={from} /> on are kept by {by}.</p>
    {/each}
  {/snippet}
</Table>
