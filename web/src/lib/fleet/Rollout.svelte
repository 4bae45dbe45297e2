<!-- How far the active version of a fleet setting has spread, and the buttons to take it back or try it again. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { shortVersion } from '#lib/documents/api.ts';
  import { plural } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, confirm, ErrorMessage, Status, Table, Text, Time, toast } from '#lib/ui/index.ts';
  import { changeRollout, rolloutAppearance } from './fleet';
  import RolloutProblem from './RolloutProblem.svelte';

  type Props = { rollout: Api.FleetRollout; nodes: Api.FleetNode[]; onchange: () => Promise<void> };
  let { rollout, nodes, onchange }: Props = $props();

  const appearance = $derived(rolloutAppearance(rollout.state));
  const group = $derived(nodes.filter(({ name }) => rollout.nodes.includes(name)));
  const settingsOf = (node: Api.FleetNode) => node.settings.find(({ id }) => id === rollout.id);

  function remarks(node: Api.FleetNode): string[] {
    const settings = settingsOf(node);
    const lines = [];
    if (settings?.problem) lines.push(readable(settings.problem));
    if (settings?.overridden.length) lines.push(`Its own file overrides ${settings.overridden.join(', ')}.`);
    if (settings?.retention_pending) lines.push('The new retention rules are not in force yet.');
    return lines;
  }

  const change = action(async () => {
    const { version } = await changeRollout(rollout.id, 'rollback');
    toast(version ? `Rolling out version ${shortVersion(version)}` : 'Deactivated: no earlier version has worked');
    await onchange();
  });

  async function rollBack() {
    const message = 'Its nodes return to the previous version that worked. If there is none, it is deactivated.';
    if (await confirm({ title: `Roll back ${rollout.id}?`, message, action: 'Roll back' })) await change.run();
  }
</script>

<Card title="Rollout">
  {#snippet actions()}
    {#if session.can('admin')}
      <button class="button" type="button" aria-disabled={change.busy} onclick={rollBack}>Roll back</button>
    {/if}
  {/snippet}
  <div class="row">
    <span class="row" role="status">
      <Status tone={appearance.tone}>{appearance.label}</Status>
      <span>
        Version <code>{shortVersion(rollout.version)}</code> runs on
        {`${rollout.applied.length} of ${plural(rollout.nodes.length, 'node')}`}.
      </span>
    </span>
    <span class="note">Activated <Time value={rollout.activated} format="ago" /></span>
  </div>
  <RolloutProblem {rollout} {onchange} />
  <ErrorMessage error={change.error} />
  {#if group.length}
    <Table
      label="Rollout by node"
      columns={['Node', 'This version', 'Runs']}
      rows={group}
      key={(node) => node.node}
      hasDetail={(node) => remarks(node).length > 0}
    >
      {#snippet row(node)}
        {const running = $derived(settingsOf(node)?.version)}
        <th scope="row">
          <Text text={node.name} />
          {#if node.name === rollout.first}<span class="badge">tries first</span>{/if}
        </th>
        <td>
          {#if rollout.failed.includes(node.name)}<Status tone="bad">Failed</Status>
          {:else if rollout.applied.includes(node.name)}<Status tone="good">Applied</Status>
          {:else if rollout.state === 'rolled_back'}Not applied
          {:else if node.health === 'unreachable'}<Status tone="warn">Waiting for the node to return</Status>
          {:else}Waiting{/if}
        </td>
        <td>
          {#if running}<code>{shortVersion(running)}</code>{:else}No version{/if}
        </td>
      {/snippet}
      {#snippet detail(node)}<Text text={remarks(node).join(' ')} />{/snippet}
    </Table>
  {/if}
</Card>
