<!-- Who is working on an incident, and the actions that change it. -->
<script lang="ts">
  import { session } from '#lib/session.svelte.ts';
  import { Card, Time } from '#lib/ui/index.ts';
  import type { Incident } from './api';
  import type { Kind } from './DecisionDialog.svelte';

  type Props = { incident: Incident; onask: (kind: Kind) => void; onunacknowledge: () => void };
  let { incident, onask, onunacknowledge }: Props = $props();

  const acknowledged = $derived(incident.state === 'acknowledged');
  const people = $derived(incident.taken_by.join(', '));
</script>

<Card title="Owner">
  <p class="who">{incident.assigned ?? (acknowledged ? people : 'Unassigned')}</p>
  {#if acknowledged}
    <p>
      Acknowledged by {people}. No reminders are sent until
      {#if incident.until}<Time value={incident.until} />.{:else}it is resolved.{/if}
    </p>
  {:else if incident.state === 'open'}
    <p>Nobody has acknowledged this incident.</p>
  {:else if incident.state === 'historical'}
    <p>Its events arrived too late for a notification.</p>
  {/if}
  {#if incident.ends}
    <p class="muted">Without new events it resolves at <Time value={incident.ends} />.</p>
  {/if}
  {#if !session.can('operate')}
    <p class="muted">You can only view incidents. Ask an administrator for the operator role to act on them.</p>
  {:else if incident.state !== 'resolved'}
    <div class="row">
      <button type="button" class="button" onclick={() => onask('assign')}>Assign…</button>
      <button type="button" class="button" onclick={() => (acknowledged ? onunacknowledge() : onask('acknowledge'))}>
        {acknowledged ? 'Unacknowledge' : 'Acknowledge for…'}
      </button>
    </div>
  {/if}
</Card>

<style>
  p {
    overflow-wrap: anywhere;
  }
  .who {
    font-size: var(--size-title);
    font-weight: var(--bold);
    line-height: 1.5;
  }
</style>
