<!-- Adds, edits or deletes one asset. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { confirm, Dialog, Field, toast } from '#lib/ui/index.ts';
  import { CRITICALITIES, deleteAsset, editAsset, KINDS, type Asset } from './api';

  let { onchange }: { onchange: () => void } = $props();

  const formOf = (asset?: Asset) => ({
    kind: asset?.kind ?? 'host',
    name: asset?.name ?? '',
    aliases: asset?.aliases.join('\n') ?? '',
    owner: asset?.owner ?? '',
    criticality: asset?.criticality ?? '',
    tags: asset?.tags.join(', ') ?? '',
  });

  let open = $state(false);
  let existing = $state.raw<Asset>();
  let form = $state(formOf());

  /** Without an asset it adds one, whose kind and name may be suggested. */
  export function show(asset?: Asset, suggested?: Pick<Asset, 'kind' | 'name'>) {
    existing = asset;
    form = asset ? formOf(asset) : { ...formOf(), ...suggested };
    save.reset();
    open = true;
  }

  const save = action(async () => {
    // Only what was changed here is sent, so that a colleague's change of another field stays.
    const before = formOf(existing);
    const changed = (field: keyof typeof before) => (form[field] === before[field] ? undefined : form[field]);
    const saved = await editAsset({
      kind: form.kind,
      name: form.name,
      aliases: changed('aliases')?.split(/[,;|\n]/),
      owner: changed('owner'),
      criticality: changed('criticality'),
      tags: changed('tags')?.split(/[,;|]/),
      create: !existing,
    });
    open = false;
    toast(`Saved ${saved.name}`);
    onchange();
  });

  async function remove(asset: Asset) {
    open = false;
    const message = 'It is deleted on every node, and its incidents no longer go to its owner.';
    if (!(await confirm({ title: `Delete ${asset.name}?`, message, action: 'Delete', danger: true }))) return;
    await deleteAsset(asset).then(() => toast(`Deleted ${asset.name}`), toast.error);
    onchange();
  }
</script>

<Dialog
  bind:open
  title={existing ? `Edit ${existing.kind} ${existing.name}` : 'Add an asset'}
  onsubmit={() => save.run()}
  busy={save.busy}
  error={save.error}
>
  {#if !existing}
    <Field label="Kind" options={KINDS} bind:value={form.kind} />
    <Field label="Name" bind:value={form.name} required mono hint="As events and metrics name it." />
  {/if}
  <Field label="Owner" bind:value={form.owner} hint="A user, group, schedule or receiver." />
  <Field
    label="Criticality"
    options={[{ value: '', label: 'Not set' }, ...CRITICALITIES]}
    bind:value={form.criticality}
  />
  <Field
    label="Aliases"
    bind:value={form.aliases}
    multiline
    rows={3}
    mono
    hint="Addresses, networks such as 10.0.0.0/24, and other names. One per line."
  />
  <Field label="Tags" bind:value={form.tags} hint="Separated by commas." />
  {#snippet footer()}
    {#if existing}
      {const asset = $derived(existing)}
      <button class="button danger" type="button" onclick={() => remove(asset)}>Delete…</button>
    {/if}
  {/snippet}
</Dialog>
