<!-- Retention rules per event class: what is stored, what expires next and what protects it. -->
<script lang="ts">
  import { api } from '$lib/api';
  import type * as Api from '$lib/api/types';
  import { resource } from '$lib/api/resource.svelte';
  import { capitalize, formatBytes, formatDuration, formatNumber, plural } from '$lib/format';
  import { Card, CodeBlock, Loaded, Notice, Table, Time } from '$lib/ui';
  import Meter from './Meter.svelte';
  import { readable } from './text';

  const DAY_S = 86_400;
  const EXAMPLE = 'retention:\n  logs: {age: 30d, size: 200GiB}\n  audit: {age: 6y}\n  free_disk: 5%';
  const numeric = (label: string) => ({ label, numeric: true });
  const columns = [
    'Class',
    'Kept for',
    'Size',
    'Oldest',
    ...['Events', 'Expire in 24 h', 'In 7 days', 'Expired'].map(numeric),
  ];

  // The node reads block headers for this, so it is not polled.
  const retention = resource((signal) => api.get<Api.Retention>('/v1/privacy/retention', { signal }));

  const isUsed = (rule: Api.ClassRetention) =>
    rule.class === 'logs' || rule.records + rule.retired > 0 || rule.age_s !== null || rule.size !== null;

  function formatAge(seconds: number): string {
    if (seconds % (365 * DAY_S) === 0) return plural(seconds / (365 * DAY_S), 'year');
    return seconds % DAY_S === 0 ? plural(seconds / DAY_S, 'day') : formatDuration(seconds * 1000);
  }
</script>

<Card title="Retention" flush>
  {#snippet actions()}
    <button class="button" type="button" onclick={() => retention.reload()}>Refresh</button>
  {/snippet}
  <Loaded resource={retention}>
    {#snippet children({ classes, keep, free_disk, made_room, problem })}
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
      <div class="stack notes">
        {#if problem}<Notice tone="warn">{readable(problem)}</Notice>{/if}
        {#if made_room}<Notice tone="warn">{readable(made_room)}</Notice>{/if}
        {#each keep as rule, index (index)}
          <p>Rule <strong>{rule.name}</strong> keeps <code>{rule.filter}</code> for {formatAge(rule.age_s)}.</p>
        {/each}
        {#if free_disk}<p>The oldest events are deleted early while less than {free_disk} of the disk is free.</p>{/if}
        <p class="note">Sizes are before compression. Control records describe the cluster and never expire.</p>
      </div>
    {/snippet}
  </Loaded>
</Card>

<Card title="Changing retention">
  <p class="prose">
    Each node has its own rules, in its <code>vigil.yaml</code>, and reloads them while it runs. By default, changed
    rules delete nothing for an hour, so you can check their effect here first.
  </p>
  <CodeBlock code={EXAMPLE} label="retention example" />
</Card>

<style>
  .notes {
    padding: var(--s3) var(--s4);
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
</style>
