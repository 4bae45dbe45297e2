<!-- Asks for an action, after showing its plan. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type { ActionPreview } from '#lib/api/types.ts';
  import { sentence } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Dialog, Field, Notice, toast } from '#lib/ui/index.ts';
  import PlanFacts from './PlanFacts.svelte';

  const VERBS = [
    { value: 'block', label: 'Block an address', target: 'Address or network', lasts: true },
    { value: 'block_domain', label: 'Block a domain', target: 'Domain', lasts: true },
    { value: 'quarantine', label: 'Quarantine a file', target: 'Path', lasts: true },
    { value: 'disable_user', label: 'Disable a user', target: 'User', lasts: true },
    { value: 'restart', label: 'Restart a service', target: 'Service' },
    { value: 'kill', label: 'Kill a process', target: 'Process id' },
    { value: 'run', label: 'Run a program', target: 'Program' },
    { value: 'isolate', label: 'Isolate the host', lasts: true },
  ];

  let { open = $bindable(), onchange }: { open: boolean; onchange: () => void } = $props();

  const form = $state({ verb: 'block', target: '', arguments: '', duration: '', node: session.node, reason: '' });
  const verb = $derived(VERBS.find(({ value }) => value === form.verb));
  const request = $derived({
    ...form,
    target: verb?.target ? form.target.trim() : '',
    arguments: form.verb === 'run' ? form.arguments.split('\n').filter(Boolean) : [],
    duration: (verb?.lasts && form.duration.trim()) || undefined,
  });
  let planned = $state.raw<{ request: object; preview: ActionPreview }>();
  const preview = $derived(planned?.request === request ? planned.preview : undefined);

  const submit = action(async () => {
    if (!preview) {
      planned = { request, preview: await api.post<ActionPreview>('/v1/actions/plan', request) };
      return;
    }
    await api.post('/v1/actions', { actions: [request] });
    open = false;
    planned = undefined;
    toast('Action requested');
    onchange();
  });
</script>

<Dialog
  bind:open
  title="Request an action"
  submitLabel={preview ? 'Request' : 'Show plan'}
  onsubmit={() => submit.run()}
  onclose={() => (planned = undefined)}
  busy={submit.busy}
  error={submit.error}
>
  <Field label="Kind" bind:value={form.verb} options={VERBS} />
  {#if verb?.target}<Field label={verb.target} bind:value={form.target} required mono />{/if}
  {#if form.verb === 'run'}<Field
      label="Arguments, one per line"
      bind:value={form.arguments}
      multiline
      rows={2}
      mono
    />{/if}
  {#if verb?.lasts}<Field label="Duration (optional)" bind:value={form.duration} hint="Such as 30m or 2h." />{/if}
  <Field label="Node" bind:value={form.node} required />
  <Field label="Reason (optional)" bind:value={form.reason} />
  <div role="status">
    {#if preview}<PlanFacts plan={preview.plan} />{/if}
  </div>
  {#if preview?.caveat}<Notice tone="warn">{sentence(preview.caveat)}</Notice>{/if}
</Dialog>
