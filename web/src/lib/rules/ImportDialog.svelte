<!-- Imports rule files: checks them first, then stores the valid ones and reports the rest. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { formatNumber, plural } from '#lib/format.ts';
  import { Checkbox, Dialog, Icon } from '#lib/ui/index.ts';
  import { lintRules, storeRules, type Report, type Rule, type RuleText } from './api';
  import Faults from './Faults.svelte';

  let { existing, onchange }: { existing: Rule[]; onchange: () => void } = $props();

  let open = $state(false);
  let enable = $state(false);
  let texts: RuleText[] = [];
  let report = $state.raw<Report>();
  let imported = $state(false);
  let files = $state<HTMLInputElement>();
  let folder = $state<HTMLInputElement>();

  const known = $derived(new Set(existing.filter(({ state }) => state !== 'deleted').map(({ id }) => id)));
  const count = (outcome: string) =>
    formatNumber(report?.stored.filter((rule) => rule.outcome === outcome).length ?? 0);

  function reset() {
    [report, imported] = [undefined, false];
    check.reset();
    store.reset();
  }

  function show() {
    if (!check.busy && !store.busy) reset();
    open = true;
  }

  const check = action(async (input: HTMLInputElement) => {
    reset();
    const chosen = [...(input.files ?? [])].filter(({ name }) => /\.ya?ml$/i.test(name));
    input.value = '';
    texts = [];
    const read = async (file: File) => ({ name: file.webkitRelativePath || file.name, text: await file.text() });
    // In batches: one by one is slow for thousands of files, and all at once runs out of file handles.
    while (chosen.length) texts.push(...(await Promise.all(chosen.splice(0, 100).map(read))));
    report = await lintRules(texts);
  });

  const store = action(async () => {
    report = await storeRules(texts, enable);
    imported = true;
    onchange();
  });
</script>

<button type="button" class="button" onclick={show}><Icon name="upload" />Import…</button>
<Dialog bind:open title="Import rules" wide error={check.error ?? store.error}>
  <p>Choose Sigma, Prometheus or Vigil rules in <code>.yml</code> files. They are checked before anything is stored.</p>
  <div class="row">
    <button type="button" class="button" disabled={store.busy} onclick={() => files?.click()}>Choose files</button>
    <button type="button" class="button" disabled={store.busy} onclick={() => folder?.click()}>Choose a folder</button>
  </div>
  <input
    hidden
    type="file"
    multiple
    accept=".yml,.yaml"
    bind:this={files}
    onchange={(e) => check.run(e.currentTarget)}
  />
  <input hidden type="file" webkitdirectory bind:this={folder} onchange={(e) => check.run(e.currentTarget)} />
  <p role="status">
    {#if check.busy || store.busy}
      {check.busy ? 'Checking…' : 'Importing…'}
    {:else if imported}
      <strong>Imported: {count('new')} new, {count('edited')} updated, {count('unchanged')} unchanged.</strong>
      {enable ? 'They apply from now on.' : 'New rules and versions are not active.'}
    {:else if report}
      {const updates = $derived(report.stored.filter(({ id }) => known.has(id)).length)}
      <strong>{plural(report.stored.length, 'valid rule')} found.</strong>
      {#if updates}Already stored: {formatNumber(updates)}; each gets a new version if its text differs.{/if}
    {/if}
  </p>
  {#if report}
    <Faults
      faults={report.refused}
      tone="bad"
      title="{plural(report.refused.length, 'error')}; these rules are skipped"
    />
    <Faults faults={report.warnings} tone="warn" title={plural(report.warnings.length, 'warning')} />
    {#if !imported}<Checkbox label="Activate the imported rules" bind:checked={enable} disabled={store.busy} />{/if}
  {/if}
  {#snippet footer()}
    {const ready = $derived(!imported && report?.stored.length)}
    <button
      type="button"
      class={['button', { primary: ready }]}
      aria-disabled={store.busy}
      onclick={() => (ready ? store.run() : (open = false))}
    >
      {ready ? `Import ${plural(ready, 'rule')}` : 'Done'}
    </button>
  {/snippet}
</Dialog>
