<!-- Imports a dashboard of Grafana or Vigil, after showing what it will lack. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { plural, sentence } from '#lib/format.ts';
  import { navigate } from '#lib/nav.ts';
  import { Dialog, Field, Icon, Notice, Text, toast } from '#lib/ui/index.ts';
  import { autofocus } from '#lib/ui/focus.ts';
  import { importDashboard, type Imported, type Remarks } from './grafana';
  import { newId, saveDashboard } from './store';

  let { onclose }: { onclose: () => void } = $props();

  const LISTED_MAX = 10;

  let files = $state<HTMLInputElement>();
  let json = $state('');
  let title = $state('');
  let imported = $state.raw<Imported>();

  const read = action(async (text: string | Promise<string>) => {
    imported = importDashboard(await text);
    title = imported.dashboard.title;
  });

  function readFile({ currentTarget }: { currentTarget: HTMLInputElement }) {
    const [file] = currentTarget.files ?? [];
    if (file) void read.run(file.text());
    // The same file may be chosen again once it is corrected.
    currentTarget.value = '';
  }

  const save = action(async () => {
    const id = newId(title);
    await saveDashboard(id, { ...imported?.dashboard, title: title.trim() }, []);
    toast('Dashboard imported');
    await navigate(`/dashboards/${id}`);
  });
</script>

{#snippet list(heading: string, remarks: Remarks)}
  {#if remarks.size > 0}
    <h3>{heading}</h3>
    <ul class="stack" aria-label={heading}>
      {#each remarks as [reason, names] (reason)}
        <li>
          <Text text={sentence(reason)} />
          {#if names.length > LISTED_MAX}<details>
              <summary class="note">Show all {names.length}</summary>
              <p class="note"><Text text={names.join(' · ')} /></p>
            </details>{:else}<p class="note"><Text text={names.join(' · ')} /></p>{/if}
        </li>
      {/each}
    </ul>
  {/if}
{/snippet}

<Dialog
  open
  wide
  title="Import a dashboard"
  submitLabel={imported ? 'Import' : 'Continue'}
  onsubmit={imported ? save.run : () => read.run(json)}
  busy={save.busy}
  error={read.error ?? save.error}
  {onclose}
>
  {#if imported}
    {const { dashboard, skipped, changed } = $derived(imported)}
    {const panels = $derived(dashboard.panels.filter(({ type }) => type !== 'section'))}
    <Notice tone={skipped.size > 0 ? 'warn' : 'good'}>
      {plural(panels.length, 'panel')} and {plural(dashboard.variables.length, 'variable')} can be imported.
    </Notice>
    <div {@attach autofocus}><Field label="Title" bind:value={title} required pattern=".*\S.*" /></div>
    {@render list('Skipped', skipped)}
    {@render list('Imported with differences', changed)}
  {:else}
    <p>
      Choose a dashboard that Grafana or Vigil has exported as JSON. Panels for Prometheus and Loki keep their queries.
    </p>
    <div>
      <button class="button" type="button" onclick={() => files?.click()}><Icon name="upload" />Choose a file</button>
    </div>
    <Field label="Or paste the JSON" bind:value={json} multiline mono rows={8} required />
    <input hidden type="file" accept=".json" bind:this={files} onchange={readFile} />
  {/if}
</Dialog>

<style>
  li {
    overflow-wrap: anywhere;
  }
</style>
