<!-- Response actions: what awaits approval, what is in force and what has ended. -->
<script lang="ts">
  import ActionList from '#lib/actions/ActionList.svelte';
  import { ENDED, IN_FORCE, listActions, WAITING } from '#lib/actions/api.ts';
  import KeyDialog from '#lib/actions/KeyDialog.svelte';
  import RequestDialog from '#lib/actions/RequestDialog.svelte';
  import { api } from '#lib/api/index.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, confirm, ErrorMessage, Loaded, Notice, Page, Time } from '#lib/ui/index.ts';

  const SECTIONS = [
    { title: 'Pending', state: WAITING, empty: 'No action awaits approval.' },
    { title: 'Active', state: IN_FORCE, empty: 'No action is in force.' },
    { title: 'Ended', state: ENDED, empty: 'No action has ended in the last 30 days.' },
  ];
  const QUESTIONS = {
    stop: {
      title: 'Stop all actions?',
      message: 'Pending actions are cancelled on every node. Active ones stay until they expire or are reverted.',
      action: 'Stop all',
    },
    resume: {
      title: 'Resume actions?',
      message: 'People and workflows can start new actions again.',
      action: 'Resume',
    },
  };
  const LIMIT_MAX = 10_000;

  const limits = $state(SECTIONS.map(() => 25));
  const lists = resource(
    (signal) => Promise.all(SECTIONS.map(({ state }, index) => listActions({ state, limit: limits[index] }, signal))),
    { live: ['incidents'] },
  );
  const stop = $derived(lists.data?.[0].stop);
  const dialogs = $state({ request: false, key: false });

  const toggle = action(async (verb: 'stop' | 'resume') => {
    if (!(await confirm(QUESTIONS[verb]))) return;
    await api.post(`/v1/actions/${verb}`, {});
    await lists.reload();
  });
</script>

<Page title="Actions">
  {#snippet status()}<span>Changes to hosts, such as blocking an address. Each host must allow them.</span>{/snippet}
  {#snippet actions()}
    {#if session.can('operateAll')}
      <button type="button" class="button primary" onclick={() => (dialogs.request = true)}>New action</button>
      <button type="button" class="button" onclick={() => (dialogs.key = true)}>Become an approver</button>
      {#if !stop?.since || session.can('admin')}
        {const verb = $derived(stop?.since ? 'resume' : 'stop')}
        <button type="button" class="button" onclick={() => toggle.run(verb)}>{QUESTIONS[verb].action}</button>
      {/if}
    {/if}
  {/snippet}
  <ErrorMessage error={toggle.error} />
  {#if stop?.since}
    <Notice tone={stop.not_reached.length ? 'bad' : 'warn'}>
      All actions were stopped <Time value={stop.since} format="ago" />. An administrator can resume them.
      {#if stop.not_reached.length}Not reached, and so still able to act: {stop.not_reached.join(', ')}.{/if}
    </Notice>
  {/if}
  <Loaded resource={lists}>
    {#snippet children(all)}
      {#each SECTIONS as { title, empty }, index (title)}
        {const { actions: items, more } = $derived(all[index])}
        <Card {title}>
          {#if items.length}
            <ActionList label={title} {items} linkIncidents onchange={lists.reload} />
          {:else}
            <p class="muted">{empty}</p>
          {/if}
          {#if more && limits[index] < LIMIT_MAX}
            <button
              type="button"
              class="button"
              onclick={() => (limits[index] = Math.min(limits[index] * 4, LIMIT_MAX))}
            >
              Show more<span class="sr-only">: {title}</span>
            </button>
          {:else if more}<p class="note">These are the newest. The audit log has all.</p>{/if}
        </Card>
      {/each}
    {/snippet}
  </Loaded>
</Page>
<RequestDialog bind:open={dialogs.request} onchange={lists.reload} />
<KeyDialog bind:open={dialogs.key} />
