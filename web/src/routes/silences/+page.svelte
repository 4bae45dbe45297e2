<!-- Silences: what each matches, who created it and why. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { Silences } from '#lib/api/types.ts';
  import { capitalize } from '#lib/format.ts';
  import type { Silence } from '#lib/incidents/api.ts';
  import EndSilence from '#lib/incidents/EndSilence.svelte';
  import Pager from '#lib/incidents/Pager.svelte';
  import SilenceDialog from '#lib/incidents/SilenceDialog.svelte';
  import { href } from '#lib/nav.ts';
  import { describeMatcher } from '#lib/rules/titles.ts';
  import { session } from '#lib/session.svelte.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Card, Empty, Loaded, Page, Table, Text, Time } from '#lib/ui/index.ts';

  const silences = resource((signal) => api.get<Silences>('/v1/silences', { signal }), {
    live: ['silences'],
    everyMs: 30_000,
  });
  const canEdit = $derived(session.can('operate'));
  const columns = $derived([
    ...['Matchers', 'Reason', 'Created by', `Start (${zoneName()})`, `End (${zoneName()})`],
    ...(canEdit ? [{ label: 'Actions', hidden: true }] : []),
  ]);
  let dialog: SilenceDialog;
</script>

{#snippet table(label: string, rows: Silence[])}
  <Table {label} {columns} {rows} key={(silence) => silence.id}>
    {#snippet row(silence)}
      <th scope="row">
        <a class="link mono" href={href('/incidents', { label: silence.tests, state: 'all' })}>
          {silence.tests.map(describeMatcher).join(', ')}
        </a>
      </th>
      <td class="text"><Text text={silence.comment} /></td>
      <td class="text">{silence.by}</td>
      <td class="moment">
        <Time value={silence.from} />
        {#if silence.state === 'pending'}<span class="badge">Scheduled</span>{/if}
      </td>
      <td class="moment">
        <Time value={silence.until} />
        {#if silence.run_workflows}<div class="note">Workflows keep running</div>{/if}
        {#if silence.expired_by}<div class="note">Ended by {silence.expired_by}</div>{/if}
      </td>
      {#if canEdit}
        <td class="num">
          {#if silence.state === 'expired'}
            <button type="button" class="button" onclick={() => dialog.show(silence.tests, silence.comment)}>
              Recreate…<span class="sr-only">: {silence.comment}</span>
            </button>
          {:else}
            <EndSilence {silence} onchange={silences.reload} />
          {/if}
        </td>
      {/if}
    {/snippet}
  </Table>
{/snippet}

<Page title="Silences">
  {#snippet status()}
    <span>
      A silence stops notifications for matching incidents on every node.
      {#if !canEdit}Creating or ending one requires the operator role.{/if}
    </span>
  {/snippet}
  {#snippet actions()}
    {#if canEdit}<button type="button" class="button primary" onclick={() => dialog.show()}>New silence</button>{/if}
  {/snippet}
  <Loaded resource={silences}>
    {#snippet children({ silences: all, mutes })}
      {const current = $derived(all.filter(({ state }) => state !== 'expired'))}
      {const expired = $derived(all.filter(({ state }) => state === 'expired'))}
      <Card title="Active and scheduled" flush>
        {#if current.length}
          {@render table('Active and scheduled silences', current)}
        {:else}
          <Empty title="Nothing is silenced">
            Create a silence before maintenance, or while a known problem lasts.
          </Empty>
        {/if}
      </Card>
      {#if mutes.length}
        <Card title="Also muted by" flush>
          <Table label="Other mutes" columns={['Name', 'Kind', 'When', 'What']} rows={mutes}>
            {#snippet row({ name, kind, active, from, covers })}
              <th scope="row" class="text">{name}</th>
              <td>{capitalize(kind.replace('_', ' '))}</td>
              <td>
                {#if active}Now{:else if from}<Time value={from} />{:else}Not now{/if}
              </td>
              <td class="text">{covers}</td>
            {/snippet}
          </Table>
        </Card>
      {/if}
      {#if expired.length}
        <Card title="Expired" flush>
          <Pager items={expired}>
            {#snippet children(shown)}{@render table('Expired silences', shown)}{/snippet}
          </Pager>
        </Card>
      {/if}
    {/snippet}
  </Loaded>
</Page>
<SilenceDialog bind:this={dialog} onchange={silences.reload} />

<style>
  a,
  .text {
    overflow-wrap: anywhere;
  }
  /* Two times in one line each do not fit on a tablet. */
  td.moment :global(time) {
    white-space: normal;
  }
</style>
