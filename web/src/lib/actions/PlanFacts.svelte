<!-- What an action would do. Everything here is covered by an approval. -->
<script lang="ts">
  import type { ActionPlan } from '#lib/api/types.ts';
  import { capitalize } from '#lib/format.ts';

  let { plan }: { plan: ActionPlan } = $props();

  const facts = $derived({
    Effect: plan.effects.join(' '),
    Host: plan.host,
    Risk: `${capitalize(plan.risk)}. ${plan.warning}`,
    Mode: capitalize(plan.level),
    'Requested by': plan.request.policy ? `The workflow ${plan.request.policy}` : plan.request.requester,
    Reason: plan.request.reason,
    Approvers: plan.approvers.length ? `${plan.approvals_required} of ${plan.approvers.join(', ')}` : 'Nobody',
  });
</script>

<dl>
  {#each Object.entries(facts).filter(([, text]) => text) as [name, text] (name)}
    <dt class="muted">{name}</dt>
    <dd>{text}</dd>
  {/each}
</dl>

<style>
  dl {
    display: grid;
    grid-template-columns: auto minmax(0, 1fr);
    gap: var(--s1) var(--s4);
    margin: 0;
  }
  dd {
    margin: 0;
    overflow-wrap: anywhere;
  }
</style>
