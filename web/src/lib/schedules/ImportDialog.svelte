<!-- Creates or replaces a schedule from files, with a preview of the result. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type { ScheduleImported } from '#lib/api/types.ts';
  import { Checkbox, CodeBlock, Dialog, Field } from '#lib/ui/index.ts';
  import { importSchedule } from './api';
  import SuggestingField from './SuggestingField.svelte';
  import Warnings from './Warnings.svelte';

  let { ondone, onclose }: { ondone: (imported: ScheduleImported) => void; onclose: () => void } = $props();

  let id = $state('');
  let chosen = $state<FileList>();
  let zone = $state('');
  let select = $state('');
  let replace = $state(false);
  let preview = $state.raw<ScheduleImported>();

  const send = action(async (dry_run: boolean) => {
    preview = undefined;
    const files = await Promise.all([...(chosen ?? [])].map((file) => file.text()));
    const request = { files, zone: zone.trim() || null, select: select.trim() || null, replace, dry_run };
    const imported = await importSchedule(id.trim(), request);
    if (dry_run) preview = imported;
    else ondone(imported);
  });
</script>

<Dialog
  open
  title="Import a schedule"
  submitLabel="Import"
  onsubmit={() => send.run(false)}
  busy={send.busy}
  error={send.error}
  {onclose}
>
  <Field label="ID" bind:value={id} required mono />
  <label>
    <strong>Files:</strong> iCalendar, JSON from PagerDuty or Grafana OnCall, or YAML
    <input class="input" type="file" multiple required bind:files={chosen} onchange={() => (preview = undefined)} />
  </label>
  <SuggestingField
    label="Time zone"
    bind:value={zone}
    suggestions={Intl.supportedValuesOf('timeZone')}
    hint="Needed only if the files name none."
  />
  <Field label="Name in the export" bind:value={select} hint="Needed only if the files have several schedules." />
  <Checkbox label="Replace an existing schedule, and keep its overrides" bind:checked={replace} />
  {#if preview}
    <Warnings warnings={preview.warnings} />
    <CodeBlock code={preview.text} label="schedule" />
  {/if}
  {#snippet footer()}
    <button
      class="button"
      type="button"
      onclick={(event) => event.currentTarget.form?.reportValidity() && send.run(true)}
    >
      Preview
    </button>
  {/snippet}
</Dialog>

<style>
  input {
    width: 100%;
    align-content: center;
  }
</style>
