<!-- Announces a disruption or maintenance on a status page, or updates one. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type { StatusPageImpact, StatusPageStage } from '#lib/api/types.ts';
  import { fromWall, toWall, zoneName } from '#lib/time-zone.ts';
  import { Checkbox, Dialog, Field, toast } from '#lib/ui/index.ts';
  import { postUpdate, STAGES, STATES, type Announcement, type Overview } from './api';

  let { page, onchange }: { page: Overview; onchange: () => void } = $props();

  const HOUR = 3_600_000;
  const IMPACTS = (['degraded', 'partial_outage', 'major_outage'] as const).map((value) => ({
    value,
    label: STATES[value].label,
  }));

  let open = $state(false);
  let isMaintenance = $state(false);
  let notice = $state.raw<Announcement>();
  let form = $state({ title: '', text: '', stage: '', impact: '', from: '', until: '', every: '', mails: true });
  let affected = $state<Record<string, boolean>>({});
  /** The window as it was shown. Only an end that was changed is sent, since the fields drop the seconds. */
  let shown = { from: '', until: '' };

  const stages: StatusPageStage[] = $derived(
    isMaintenance ? ['scheduled', 'completed', 'cancelled'] : ['investigating', 'identified', 'monitoring', 'resolved'],
  );

  export function show(what: Announcement | 'incident' | 'maintenance') {
    notice = typeof what === 'string' ? undefined : what;
    isMaintenance = (notice?.state ?? what) === 'maintenance';
    shown = { from: '', until: '' };
    if (notice?.until) shown = { from: toWall(Date.parse(notice.from)), until: toWall(Date.parse(notice.until)) };
    form = {
      title: notice?.title ?? '',
      text: '',
      stage: stages.find((stage) => stage === notice?.stage) ?? stages[0],
      impact: notice?.state ?? 'partial_outage',
      from: shown.from || toWall(Date.now()),
      until: shown.until || toWall(Date.now() + HOUR),
      every: notice?.every_days ? `${notice.every_days}d` : '',
      mails: true,
    };
    affected = Object.fromEntries(page.view.components.map(({ name }) => [name, !!notice?.components.includes(name)]));
    post.reset();
    open = true;
  }

  const changed = (end: 'from' | 'until') =>
    form[end] === shown[end] ? undefined : new Date(fromWall(form[end])).toISOString();

  const post = action(async () => {
    await postUpdate(page.id, {
      notice: notice?.id,
      title: form.title,
      text: form.text,
      stage: form.stage as StatusPageStage,
      components: Object.keys(affected).filter((name) => affected[name]),
      quiet: !form.mails,
      ...(isMaintenance
        ? { from: changed('from'), until: changed('until'), every: form.every || undefined }
        : { impact: form.impact as StatusPageImpact }),
    });
    open = false;
    toast('The update is public.');
    onchange();
  });
</script>

<Dialog
  bind:open
  title={notice ? 'Post an update' : isMaintenance ? 'Plan maintenance' : 'Announce a disruption'}
  submitLabel="Publish"
  onsubmit={() => post.run()}
  busy={post.busy}
  error={post.error}
>
  <Field label="Title" bind:value={form.title} required maxlength={150} />
  <Field
    label="Message"
    bind:value={form.text}
    multiline
    required
    maxlength={5000}
    hint="Anybody can read it. Your name is not shown."
  />
  <div class="pair">
    {#if notice || !isMaintenance}
      <Field label="Stage" bind:value={form.stage} options={stages.map((value) => ({ value, label: STAGES[value] }))} />
    {/if}
    {#if !isMaintenance}<Field label="Impact" bind:value={form.impact} options={IMPACTS} />{/if}
  </div>
  {#if isMaintenance}
    <div class="pair">
      <Field label="Start ({zoneName()})" type="datetime-local" required bind:value={form.from} />
      <Field label="End ({zoneName()})" type="datetime-local" required bind:value={form.until} />
      <Field
        label="Repeat every"
        placeholder="7d"
        hint="Whole days. It repeats until you cancel it."
        required={!!notice?.every_days}
        bind:value={form.every}
      />
    </div>
  {/if}
  <fieldset>
    <legend>Affected components</legend>
    {#each Object.keys(affected) as name (name)}<Checkbox label={name} bind:checked={affected[name]} />{/each}
    {#if isMaintenance}
      <p class="note">If you choose none, all are affected. Their checks open no incident during the maintenance.</p>
    {/if}
  </fieldset>
  {#if page.has_mail}<Checkbox label="Mail the subscribers ({page.subscribers})" bind:checked={form.mails} />{/if}
</Dialog>

<style>
  .pair {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(12rem, 1fr));
    gap: 0.75rem;
  }
  .pair:not(:has(:global(*))) {
    display: none;
  }
  fieldset {
    margin: 0;
    padding: 0;
    border: 0;
  }
  legend {
    padding: 0;
    font-weight: 500;
  }
</style>
