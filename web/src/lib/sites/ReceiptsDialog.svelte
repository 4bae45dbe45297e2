<!-- The receipts of one erasure request, node by node. -->
<script lang="ts">
  import { saveFile } from '#lib/api/index.ts';
  import { formatNumber } from '#lib/format.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Dialog, Notice, Status, Table, Time } from '#lib/ui/index.ts';
  import { erasureState, type Erasure } from './erasures';
  import { shortId } from './text';

  let { erasure, onclose }: { erasure: Erasure; onclose: () => void } = $props();

  const counted = ['Destroyed', 'Not stored', 'On hold'].map((label) => ({ label, numeric: true }));

  const save = () =>
    saveFile(`erasure-${shortId(erasure.request)}.json`, JSON.stringify(erasure, null, 2), 'application/json');
</script>

<Dialog open wide title="Erasure receipts" {onclose}>
  <dl class="kv">
    <div>
      <dt>Request</dt>
      <dd class="mono">{erasure.request}</dd>
    </div>
    <div>
      <dt>Reason</dt>
      <dd>{erasure.reason}</dd>
    </div>
    <div>
      <dt>Deadline</dt>
      <dd><Time value={erasure.deadline} /></dd>
    </div>
    {#if erasure.late_until}
      <div>
        <dt>Late arrivals</dt>
        <dd><span>erased until <Time value={erasure.late_until} /></span></dd>
      </div>
    {/if}
  </dl>
  <Table label="Receipts" columns={['Node', 'State', `Since (${zoneName()})`, ...counted]} rows={erasure.members}>
    {#snippet row(receipt)}
      {const { label, tone } = $derived(erasureState(receipt.state))}
      <th scope="row">{receipt.node}{receipt.removed ? ' (removed)' : ''}</th>
      <td><Status {tone}>{label}</Status></td>
      <td><Time value={receipt.since} /></td>
      {#each [receipt.destroyed, receipt.absent, receipt.held] as count, index (index)}
        <td class="num">{receipt.state === 'waiting' ? '–' : formatNumber(count)}</td>
      {/each}
    {/snippet}
  </Table>
  {#each erasure.members as { node, unreached = [], searching }, index (index)}
    {#if unreached.length > 0}
      <Notice tone="warn">
        Not reached on {node}. The erasure finishes when this is reachable:
        {#each unreached as line, at (at)}<p class="obstacle">{line}</p>{/each}
      </Notice>
    {:else if searching}
      <Notice tone="info">
        {node} has not finished searching its own events. If this lasts, check whether it runs an earlier release.
      </Notice>
    {/if}
  {/each}
  {#if erasure.remains?.length}
    <Notice tone="warn">
      The erasure does not reach:
      {#each erasure.remains as line, at (at)}<p class="obstacle">{line}</p>{/each}
    </Notice>
  {/if}
  <p class="note">
    A node writes its receipt after checking that its files no longer contain the events. An offline node erases them
    when it reconnects. Exports and backups are not covered.
  </p>
  <div><button class="button" type="button" onclick={save}>Download receipts</button></div>
</Dialog>

<style>
  .obstacle {
    overflow-wrap: anywhere;
  }
</style>
