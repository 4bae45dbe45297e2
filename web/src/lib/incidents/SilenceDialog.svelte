<!-- Creates a silence, and previews the incidents that it matches. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { formatZoned } from '#lib/format.ts';
  import { describeMatcher } from '#lib/rules/titles.ts';
  import { fromWall, zoneName } from '#lib/time-zone.ts';
  import { Checkbox, Dialog, Field, toast } from '#lib/ui/index.ts';
  import type { Silence } from './api';
  import { DURATIONS } from './labels';
  import SilencePreview from './SilencePreview.svelte';

  let { onchange }: { onchange: () => void } = $props();

  let open = $state(false);
  let form = $state({ matchers: '', duration: '', start: '', comment: '' });
  let ofRule = $state('');
  let isForRule = $state(false);
  let runsWorkflows = $state(false);

  const typed = $derived(form.matchers.split('\n').flatMap((line) => line.trim() || []));
  const tests = $derived(isForRule ? [ofRule, ...typed] : typed);
  const duration = $derived(DURATIONS.find(({ value }) => value === form.duration));

  export function show(matchers: string[] = [], comment = '') {
    // A rule's id may be a UUID, so the rule is chosen by its title.
    ofRule = matchers.find((each) => each.startsWith('rule="')) ?? '';
    isForRule = ofRule !== '';
    form = { matchers: matchers.filter((each) => each !== ofRule).join('\n'), duration: '2h', start: '', comment };
    runsWorkflows = false;
    create.reset();
    open = true;
  }

  function period() {
    if (!form.start) return { until: `now+${form.duration}` };
    const from = new Date(fromWall(form.start));
    return { from, until: new Date(from.getTime() + (duration?.ms ?? 0)) };
  }

  const create = action(async () => {
    const silence = await api.post<Silence>('/v1/silences', {
      tests,
      comment: form.comment,
      run_workflows: runsWorkflows,
      ...period(),
    });
    open = false;
    toast(`Silence created. ${silence.warning ?? `It ends ${formatZoned(silence.until, 'datetime')}`}.`);
    onchange();
  });
</script>

<Dialog
  bind:open
  title="New silence"
  submitLabel="Silence for {duration?.label}"
  onsubmit={() => create.run()}
  busy={create.busy}
  error={create.error}
>
  {#if ofRule}<Checkbox label="Only the {describeMatcher(ofRule).replace('=', ' ')}" bind:checked={isForRule} />{/if}
  <Field
    label="Matchers"
    bind:value={form.matchers}
    multiline
    mono
    rows={3}
    required={!isForRule}
    hint="One per line; all must match. Examples: host=db-1, severity!=critical, host=~web.*"
  />
  <SilencePreview {tests} />
  <div class="period">
    <Field label="Duration" bind:value={form.duration} options={DURATIONS} />
    <Field label="Start ({zoneName()}, optional)" type="datetime-local" bind:value={form.start} />
  </div>
  <Checkbox label="Keep running workflows" bind:checked={runsWorkflows} />
  <p class="note">
    {runsWorkflows
      ? 'Nobody is notified, but workflows still block attackers and open tickets.'
      : 'Nobody is notified, and no workflow blocks an attacker or opens a ticket.'}
  </p>
  <Field label="Reason" bind:value={form.comment} required hint="Others see it with your name." />
</Dialog>

<style>
  .period {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(12rem, 1fr));
    gap: var(--s3);
  }
</style>
