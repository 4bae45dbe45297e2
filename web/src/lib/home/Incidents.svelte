<!-- The most severe of the incidents that are not over. -->
<script lang="ts">
  import { SEVERITIES, type Incident } from '#lib/incidents/api.ts';
  import IncidentList from '#lib/incidents/IncidentList.svelte';
  import { href } from '#lib/nav.ts';
  import { Card, Loaded } from '#lib/ui/index.ts';
  import type { Overview } from './overview';

  let { incidents }: { incidents: Overview['incidents'] } = $props();

  const SHOWN_MAX = 6;
  const bySeverity = (a: Incident, b: Incident) => SEVERITIES.indexOf(a.severity) - SEVERITIES.indexOf(b.severity);
</script>

<Card title="Incidents" flush>
  {#snippet actions()}<a class="link" href={href('/incidents')}>All incidents</a>{/snippet}
  <Loaded resource={incidents}>
    {#snippet children({ incidents: all, more })}
      {#if all.length > 0}
        <IncidentList incidents={all.toSorted(bySeverity).slice(0, SHOWN_MAX)} />
      {:else if !incidents.error}
        <p class="muted">This node knows of no open incident.</p>
      {/if}
      {#if all.length > SHOWN_MAX}<p class="note">And {more ? 'over ' : ''}{all.length - SHOWN_MAX} more.</p>{/if}
    {/snippet}
  </Loaded>
</Card>

<style>
  p {
    padding: var(--s3) var(--s4);
  }
</style>
