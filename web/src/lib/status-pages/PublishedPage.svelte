<!-- One published status page: its link, components and notices, and what can be posted on it. -->
<script lang="ts">
  import { absoluteUrl } from '#lib/api/index.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import Pager from '#lib/incidents/Pager.svelte';
  import { sentence } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, confirm, CopyButton, Dialog, Notice, Status, Table, Time, toast } from '#lib/ui/index.ts';
  import { retract, STAGES, STATES, type Announcement, type Overview } from './api';
  import OwnListener from './OwnListener.svelte';
  import Subscribers from './Subscribers.svelte';
  import UpdateDialog from './UpdateDialog.svelte';

  let { page, onchange }: { page: Overview; onchange: () => void } = $props();

  const view = $derived(page.view);
  const notices = $derived([...view.incidents, ...view.maintenance, ...view.past]);
  const canPost = $derived(session.can('operateAll'));
  let dialog: UpdateDialog;
  let showsSubscribers = $state(false);

  async function remove({ id, title }: Announcement) {
    const message = `“${title}” and all its updates are erased. Mail that was sent cannot be recalled.`;
    if (!(await confirm({ title: 'Retract the notice?', message, action: 'Retract', danger: true }))) return;
    await retract(page.id, id).catch(toast.error);
    onchange();
  }
</script>

<Card title={view.title}>
  {#snippet actions()}
    {#if page.has_mail && session.can('admin')}
      <button type="button" class="button" onclick={() => (showsSubscribers = true)}>
        Subscribers ({page.subscribers})
      </button>
    {/if}
    {#if canPost}
      <button type="button" class="button" onclick={() => dialog.show('maintenance')}>Plan maintenance</button>
      <button type="button" class="button primary" onclick={() => dialog.show('incident')}>
        Announce a disruption
      </button>
    {/if}
  {/snippet}
  <div class="row">
    <Status tone={STATES[view.state].tone}>{STATES[view.state].label}</Status>
    <a class="link text" href={view.url} target="_blank" rel="noreferrer">{view.url}</a>
    <CopyButton text={view.url} label="Copy the public link" iconOnly />
    <a class="link" href={absoluteUrl(`/status/${encodeURIComponent(page.id)}`)} target="_blank">
      Open it on this node
    </a>
    {#if session.can('admin')}<OwnListener />{/if}
    {#if page.mails_waiting}<span class="muted">Mails not sent yet: {page.mails_waiting}</span>{/if}
  </div>
  {#each page.problems as problem, index (index)}<Notice tone="warn">{sentence(problem)}</Notice>{/each}
  <Remedy problem={page.problems.join('\n')} />
  <Table
    label="Components of {view.title}"
    columns={['Component', 'State', 'Uptime in 90 days']}
    rows={view.components}
    key={({ name }) => name}
  >
    {#snippet row({ name, state, uptime, days })}
      <th scope="row" class="text">{name}</th>
      <td><Status tone={STATES[state].tone}>{STATES[state].label}</Status></td>
      <td>{days.length ? (uptime === null ? 'No data' : `${uptime.toFixed(2)}%`) : 'Set by hand'}</td>
    {/snippet}
  </Table>
  {#if notices.length}
    <Pager items={notices}>
      {#snippet children(rows)}
        <Table
          label="Notices of {view.title}"
          columns={['Notice', 'Stage', 'Start', ...(canPost ? [{ label: 'Actions', hidden: true }] : [])]}
          {rows}
          key={({ id }) => id}
        >
          {#snippet row(notice)}
            <th scope="row" class="text">
              {notice.title}
              <div class="note">{notice.updates[0].text}</div>
            </th>
            <td>
              <Status tone={view.past.includes(notice) ? 'neutral' : STATES[notice.state].tone}>
                {STAGES[notice.stage]}
              </Status>
            </td>
            <td><Time value={notice.from} /></td>
            {#if canPost}
              <td class="num">
                <button type="button" class="button" onclick={() => dialog.show(notice)}>
                  Update…<span class="sr-only">: {notice.title}</span>
                </button>
                <button type="button" class="button ghost" onclick={() => remove(notice)}>
                  Retract…<span class="sr-only">: {notice.title}</span>
                </button>
              </td>
            {/if}
          {/snippet}
        </Table>
      {/snippet}
    </Pager>
  {/if}
</Card>

<UpdateDialog bind:this={dialog} {page} {onchange} />
<Dialog bind:open={showsSubscribers} title="Subscribers of {view.title}" wide>
  <Subscribers page={page.id} {onchange} />
</Dialog>

<style>
  .text {
    overflow-wrap: anywhere;
  }
  .note {
    font-weight: normal;
  }
</style>
