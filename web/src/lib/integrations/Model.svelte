<!-- One model: its versions, its state on each node, and the buttons that change the active version. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type { ModelActivationRequest, ModelStatus } from '#lib/api/types.ts';
  import { plural, sentence } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, confirm, ErrorMessage, Status, Table, toast } from '#lib/ui/index.ts';
  import Comparison from './Comparison.svelte';
  import State from './State.svelte';

  let { model, onchange }: { model: ModelStatus; onchange: () => Promise<void> } = $props();

  const path = $derived(`/v1/models/${model.name}`);
  const pair = $derived(model.active && model.candidate ? `${model.active} ${model.candidate}` : undefined);
  let comparing = $state(false);

  const change = action(async (route: string, body?: ModelActivationRequest) => {
    const { name, active, nodes } = await api.post<ModelStatus>(`${path}/${route}`, body);
    const ready = nodes.filter(({ state }) => state === 'ready').length;
    toast(`Version ${active} of ${name} is active, and runs on ${ready} of ${plural(nodes.length, 'node')}`);
    await onchange();
  });

  const confirmed = (verb: string, version: number) =>
    confirm({
      title: `${verb} ${model.name}?`,
      message: `Version ${version} will score new events on every node. Stored events keep their scores.`,
      action: verb,
    });

  async function activate(version: number) {
    if (await confirmed('Activate', version)) await change.run('activate', { version });
  }

  async function rollBack(version: number) {
    if (await confirmed('Roll back', version)) await change.run('rollback');
  }
</script>

<Card title="Model {model.name}" flush>
  {#snippet actions()}
    {#if pair}
      <button class="button" aria-pressed={comparing} onclick={() => (comparing = !comparing)}>Compare versions</button>
    {/if}
  {/snippet}
  <ErrorMessage error={change.error} />
  <Table
    label="Versions of {model.name}"
    columns={['Version', 'Use', 'Features', 'SHA-256', { label: 'Actions', hidden: true }]}
    rows={model.versions.toReversed()}
  >
    {#snippet row({ version, features, sha256 })}
      <th scope="row">Version {version}</th>
      <td>
        {#if version === model.active}<Status tone="good">Active</Status>
        {:else if version === model.candidate}<Status tone="info">Candidate</Status>
        {:else if version === model.previous}<Status icon="history">Previous</Status>
        {:else}<Status>Unused</Status>{/if}
      </td>
      <td><code>{features.join(', ')}</code></td>
      <td><code title={sha256}>{sha256.slice(0, 12)}</code></td>
      <td>
        {#if session.can('admin') && version === model.previous}
          <button class="button" aria-disabled={change.busy} onclick={() => rollBack(version)}>
            Roll back to {version}
          </button>
        {:else if session.can('admin') && version !== model.active}
          <button class="button" aria-disabled={change.busy} onclick={() => activate(version)}>
            Activate {version}
          </button>
        {/if}
      </td>
    {/snippet}
  </Table>
  <div class="sites">
    <Table label="Nodes of {model.name}" columns={['Node', 'State', 'Problems']} rows={model.nodes}>
      {#snippet row({ name, state, problems })}
        <th scope="row">{name}</th>
        <td><State {state} /></td>
        <td>{problems.map(sentence).join(' ') || '–'}</td>
      {/snippet}
    </Table>
  </div>
</Card>
{#if comparing && pair}
  {#key pair}<Comparison name={model.name} {path} />{/key}
{/if}

<style>
  .sites {
    border-top: 1px solid var(--line);
  }
</style>
