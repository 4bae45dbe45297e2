<!-- Erasure in two steps: a dry run that shows what matches, then the confirmation with a reason. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { formatNumber, plural } from '#lib/format.ts';
  import { Checkbox, Dialog, Field, Notice, Time, toast } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';
  import { bounds, emptySelection } from './selection';
  import SelectionFields from './SelectionFields.svelte';

  let { onchange, onclose }: { onchange: () => void; onclose: () => void } = $props();

  let selection = $state(emptySelection());
  let reason = $state('');
  let eraseLate = $state(true);
  // The request is kept with its result, so that what is confirmed is what was previewed.
  let preview = $state.raw<{ request: { where: string }; found: Api.ErasureStarted }>();

  const submit = action(async () => {
    if (!preview) {
      const request = { where: selection.filter, ...bounds(selection) };
      preview = {
        request,
        found: await api.post<Api.ErasureStarted>('/v1/privacy/erase', { ...request, dry_run: true }),
      };
      return;
    }
    const erased = await api.post<Api.ErasureStarted>('/v1/privacy/erase', {
      ...preview.request,
      reason,
      no_late: !eraseLate,
    });
    toast(`Erasure requested for ${plural(erased.events, 'event')}`);
    onchange();
    onclose();
  });

  function back() {
    if (submit.busy) return;
    submit.reset();
    preview = undefined;
    // With a reason filled in, a double click on Preview would also confirm.
    reason = '';
  }

  const counts = (entries: [string, number][]) =>
    entries.map(([name, count]) => `${name}: ${formatNumber(count)}`).join(', ');
</script>

<Dialog
  open
  title="Erase events"
  submitLabel={preview ? 'Erase permanently' : 'Preview'}
  danger={!!preview}
  onsubmit={submit.run}
  busy={submit.busy}
  error={submit.error}
  {onclose}
>
  {#if preview}
    {const { found, request } = $derived(preview)}
    <h3 tabindex="-1" {@attach autofocus}>
      {plural(found.events, 'event')} found for <code>{request.where}</code>
    </h3>
    {#if found.oldest && found.newest}
      <dl class="kv">
        <div>
          <dt>Classes</dt>
          <dd>{counts(Object.entries(found.classes).map(([name, { events }]) => [name, events]))}</dd>
        </div>
        <div>
          <dt>Written by</dt>
          <dd>{counts(Object.entries(found.nodes))}</dd>
        </div>
        <div>
          <dt>Oldest</dt>
          <dd><Time value={found.oldest} /></dd>
        </div>
        <div>
          <dt>Newest</dt>
          <dd><Time value={found.newest} /></dd>
        </div>
      </dl>
    {/if}
    <div><button class="button" type="button" onclick={back}>Change selection</button></div>
    {#each found.accounts ?? [] as account, index (index)}
      <Notice tone="bad">The user account <strong>{account.name}</strong> will be erased too.</Notice>
      {#each account.warnings ?? [] as warning (warning)}<Notice tone="warn">Note: {warning}.</Notice>{/each}
    {/each}
    {#if found.series?.series}
      {const {
        series,
        samples,
        samples_of_other_times: otherTimes,
        unlabelled_values: unlabelled,
      } = $derived(found.series)}
      <Notice tone="bad">
        This erases <strong>{plural(series, 'series', 'series')}</strong> of metrics, with {plural(samples, 'sample')}.
        {#if otherTimes}Of these, {formatNumber(otherTimes)} lie outside the chosen times, but arrived in the same hour.{/if}
        {#if unlabelled}The values of {formatNumber(unlabelled)} share records with other series, and stay there without labels.{/if}
      </Notice>
    {/if}
    {#if found.held > 0}
      <Notice tone="info">A legal hold keeps {formatNumber(found.held)} of them until it is released.</Notice>
    {/if}
    {#if found.members_search}
      <Notice tone="warn">
        The count may be incomplete. Every node searches its own events when you confirm.
        {#if found.partial_reason}<p>{found.partial_reason}</p>{/if}
        {#each found.missing as { node, reason }, index (index)}<p>{node}: {reason}</p>{/each}
      </Notice>
    {/if}
    {#each found.warnings ?? [] as warning (warning)}<Notice tone="warn">Note: {warning}.</Notice>{/each}
    <p>Every event that matches when you confirm is destroyed on all nodes. This cannot be undone.</p>
    <Field
      label="Reason"
      bind:value={reason}
      hint="Kept forever on every node. Use a case number, not a name."
      required
    />
    <Checkbox
      label="Also erase matching events that arrive later"
      bind:checked={eraseLate}
      hint="This node keeps the filter for that purpose, for 30 days by default."
    />
  {:else}
    <div class="stack" {@attach autofocus}>
      <SelectionFields
        bind:selection
        required
        hint="A VQL filter, such as user.name:=user1. The preview erases nothing."
      />
    </div>
  {/if}
</Dialog>

<style>
  h3 {
    overflow-wrap: anywhere;
  }
</style>
