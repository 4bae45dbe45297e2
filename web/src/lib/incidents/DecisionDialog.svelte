<!-- Asks for the details of an action on an incident, with an optional comment. -->
<script lang="ts" module>
  const LABELS = { acknowledge: 'Acknowledge', assign: 'Assign', resolve: 'Resolve', reopen: 'Reopen' };
  export type Kind = keyof typeof LABELS;
</script>

<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Dialog, Field, toast } from '#lib/ui/index.ts';
  import { decide } from './api';
  import { DURATIONS } from './labels';

  let { id, onchange }: { id: string; onchange: () => void } = $props();

  let open = $state(false);
  let kind = $state<Kind>('resolve');
  let form = $state({ duration: '', to: '', note: '' });

  export function show(wanted: Kind) {
    kind = wanted;
    form = { duration: '2h', to: session.user?.name ?? '', note: '' };
    save.reset();
    open = true;
  }

  const save = action(async () => {
    const until = kind === 'acknowledge' ? `now+${form.duration}` : undefined;
    const to = kind === 'assign' ? form.to.trim() : undefined;
    const { state } = await decide(id, { decision: kind, until, to, note: form.note });
    if (kind === 'reopen' && state === 'resolved') {
      throw new Error('The incident stays resolved: its rule is not active, or its evidence is no longer valid.');
    }
    open = false;
    toast(to ? `Assigned to ${to}` : `The incident is ${state}`);
    onchange();
  });
</script>

<Dialog
  bind:open
  title="{LABELS[kind]} incident"
  submitLabel={LABELS[kind]}
  onsubmit={() => save.run()}
  busy={save.busy}
  error={save.error}
>
  {#if kind === 'acknowledge'}
    <Field label="Duration" bind:value={form.duration} options={DURATIONS} hint="Reminders resume after this time." />
  {:else if kind === 'assign'}
    <Field label="Assignee" bind:value={form.to} required hint="A user or team name. Assigning notifies nobody." />
  {:else if kind === 'resolve'}
    <p>Reminders stop on every node. The incident reopens if new events match its rule.</p>
  {:else}
    <p>The incident becomes open again, and receivers may be notified.</p>
  {/if}
  <Field label="Comment (optional)" bind:value={form.note} multiline rows={2} />
</Dialog>
