<!-- What the nodes report about themselves, each problem with its remedy. It is left out while there is nothing. -->
<script lang="ts">
  import type { Resource } from '#lib/api/resource.svelte.ts';
  import type { FleetStatus } from '#lib/api/types.ts';
  import { FLEET_PAGE } from '#lib/fleet/fleet.ts';
  import { href } from '#lib/nav.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, ErrorMessage, Status, Text } from '#lib/ui/index.ts';
  import { nodeProblems, silentNodes } from './overview';

  let { fleet }: { fleet: Resource<FleetStatus> } = $props();

  const SHOWN_MAX = 6;
  const problems = $derived(fleet.data ? nodeProblems(fleet.data) : []);
  const failuresFirst = $derived(problems.toSorted((a, b) => Number(b.failed) - Number(a.failed)));
  const silent = $derived(fleet.data ? silentNodes(fleet.data).map(({ name }) => name) : []);
</script>

{#if fleet.error || problems.length > 0 || silent.length > 0}
  <Card title="Vigil’s own health">
    {#snippet actions()}<a class="link" href={href(FLEET_PAGE)}>All nodes</a>{/snippet}
    <ErrorMessage error={fleet.error} retry={fleet.reload} />
    {#each failuresFirst.slice(0, SHOWN_MAX) as { node, failed, detail, fix }, index (index)}
      <div>
        <Status tone={failed ? 'bad' : 'warn'}><Text text={node} /></Status>
        <p><Text text={readable(detail)} /></p>
        {#if fix}<p class="note"><Text text={readable(fix)} /></p>{/if}
      </div>
    {/each}
    {#if problems.length > SHOWN_MAX}<p class="note">And {problems.length - SHOWN_MAX} more.</p>{/if}
    {#if silent.length > 0}<Status tone="warn">The health of <Text text={silent.join(', ')} /> is unknown.</Status>{/if}
  </Card>
{/if}
