<!-- Why a rollout has failed, and the way out. Once the nodes' files allow it, it is tried again. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type { FleetRollout } from '#lib/api/types.ts';
  import { shortVersion } from '#lib/documents/api.ts';
  import { session } from '#lib/session.svelte.ts';
  import { readable } from '#lib/sites/text.ts';
  import { ErrorMessage, Notice, Text, toast } from '#lib/ui/index.ts';
  import { changeRollout, hasFailedTrial, rolloutAppearance } from './fleet';
  import Remedy from './Remedy.svelte';

  let { rollout, onchange }: { rollout: FleetRollout; onchange: () => Promise<void> } = $props();

  const canRetry = $derived(session.can('admin') && hasFailedTrial(rollout));
  const retry = action(async () => {
    if (canRetry) {
      await changeRollout(rollout.id, 'retry');
      toast(`Rolling out version ${shortVersion(rollout.version)}`);
    }
    await onchange();
  });
</script>

{#if rollout.problem}
  <Notice tone={rolloutAppearance(rollout.state).tone}>
    <Text text={readable(rollout.problem)} />
    {#if rollout.problem.includes('unknown key `scrape`')}
      That node runs an older release. Upgrade it, or leave it out of these settings.
    {/if}
  </Notice>
  <Remedy problem={rollout.problem} nodes={rollout.nodes} ondone={retry.run} />
{/if}
<ErrorMessage error={retry.error} />
{#if canRetry}
  <div><button class="button" type="button" onclick={() => retry.run()}>Try again</button></div>
{/if}
