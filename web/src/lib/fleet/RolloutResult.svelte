<!-- What has become of fleet settings that were just saved, since a node may still refuse them. -->
<script lang="ts">
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { ErrorMessage, Notice, Status, Text } from '#lib/ui/index.ts';
  import { FLEET_PAGE, rolloutAppearance, watchFleet } from './fleet';
  import RolloutProblem from './RolloutProblem.svelte';

  let { id }: { id: string } = $props();

  const fleet = watchFleet(() => id);
  const rollout = $derived(fleet.data?.rollouts.find((each) => each.id === id));
</script>

<ErrorMessage error={fleet.error} />
{#if rollout}
  {const { tone, label } = $derived(rolloutAppearance(rollout.state))}
  <p class="row" role="status">
    <Status {tone}>{label}</Status>
    <span>
      <a class="link" href={href(FLEET_PAGE, { id })}>{id}</a>
      {`runs on ${rollout.applied.length} of ${plural(rollout.nodes.length, 'node')}.`}
    </span>
  </p>
  {#each fleet.data?.nodes ?? [] as { node, name, settings } (node)}
    {const overridden = $derived(settings.find((each) => each.id === id)?.overridden.join(', '))}
    {#if overridden}
      <Notice tone="warn"><Text text="The settings file of {name} overrides {overridden}." /></Notice>
    {/if}
  {/each}
  <RolloutProblem {rollout} onchange={fleet.reload} />
{/if}
