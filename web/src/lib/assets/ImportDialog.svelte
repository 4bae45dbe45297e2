<!-- Imports a CSV file of assets. A dry run shows its changes or errors first. -->
<script lang="ts">
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber, plural, sentence } from '#lib/format.ts';
  import { Checkbox, Dialog, Field, Notice, Table, toast } from '#lib/ui/index.ts';
  import { importAssets, KINDS } from './api';

  let { onclose, onchange }: { onclose: () => void; onchange: () => void } = $props();

  let file = $state.raw<File>();
  let kind = $state('');
  let replace = $state(false);

  const trial = resource(async (signal) => file && importAssets(file, { kind, replace, dry_run: true }, signal));
  const report = $derived(trial.loading ? undefined : trial.data);

  const store = action(async () => {
    if (!file || !report) throw new Error('Wait until the file has been checked.');
    if (report.error_count) throw new Error('Correct the errors, and choose the file again. Nothing was imported.');
    const { added, changed, removed } = await importAssets(file, { kind, replace });
    toast(`Imported: ${formatNumber(added)} added, ${formatNumber(changed)} changed, ${formatNumber(removed)} removed`);
    onchange();
    onclose();
  });

  function choose(input: HTMLInputElement) {
    file = input.files?.[0];
    store.reset();
  }
</script>

<Dialog
  open
  wide
  title="Import assets"
  submitLabel={store.busy ? 'Importing…' : 'Import'}
  danger={Boolean(report?.removed)}
  onsubmit={() => store.run()}
  {onclose}
  busy={store.busy}
  error={store.error ?? trial.error}
>
  <label>
    <strong>CSV file</strong>
    <!-- Without the reset, choosing a corrected file of the same name would be no change. -->
    <input
      class="input"
      type="file"
      accept=".csv,.tsv,.txt"
      required
      onclick={(event) => (event.currentTarget.value = '')}
      onchange={(event) => choose(event.currentTarget)}
    />
  </label>
  <p class="note">
    It needs a header row with the column name. Optional columns: kind, aliases, owner, criticality and tags.
  </p>
  <Field label="Kind" options={[{ value: '', label: 'As the file says' }, ...KINDS]} bind:value={kind} />
  <Checkbox
    label="Delete the assets that the file lacks"
    hint="Only of the kinds in the file."
    bind:checked={replace}
  />
  {#if file && trial.loading}<p role="status">Checking…</p>{/if}
  {#each report?.warnings ?? [] as warning (warning)}<Notice tone="warn">{sentence(warning)}</Notice>{/each}
  {#if report?.error_count}
    <Notice tone="bad">The file has {plural(report.error_count, 'error')}, so none of it can be imported.</Notice>
    <Table label="Errors" columns={['Line', 'Error']} rows={report.errors}>
      {#snippet row(error)}
        <th scope="row">{error.line}</th>
        <td>{error.message}</td>
      {/snippet}
    </Table>
  {:else if report}
    <Notice>
      <strong>
        {formatNumber(report.added)} to add, {formatNumber(report.changed)} to change,
        {formatNumber(report.removed)} to remove, {formatNumber(report.unchanged)} unchanged.
      </strong>
      <ul class="mono">
        {#each report.examples as example (example)}<li>{example}</li>{/each}
      </ul>
    </Notice>
  {/if}
</Dialog>
