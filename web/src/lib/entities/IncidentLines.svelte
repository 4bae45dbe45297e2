<!-- The incidents of a service or a host, each on a line. -->
<script lang="ts">
  import { incidentPath, type Incident } from '#lib/incidents/api.ts';
  import IncidentSeverity from '#lib/incidents/IncidentSeverity.svelte';
  import { describeState } from '#lib/incidents/labels.ts';
  import { href } from '#lib/nav.ts';
  import { Text, Time } from '#lib/ui/index.ts';

  let { incidents, isPartial }: { incidents: Incident[]; isPartial?: boolean } = $props();

  let limit = $state(4);
</script>

<ul data-dense hidden={incidents.length === 0}>
  {#each incidents.slice(0, limit) as incident (incident.id)}
    <li class="row">
      <IncidentSeverity severity={incident.severity} />
      <a href={href(incidentPath(incident.id))}><Text text={incident.title} /></a>
      <span class="note">{describeState(incident)}, began <Time value={incident.from} format="ago" /></span>
    </li>
  {/each}
</ul>
{#if isPartial}
  <p class="muted">Not all incidents could be checked, so some may be missing here.</p>
{:else if incidents.length === 0}
  <p class="muted">
    This node knows of no incident that began here and is open or lies in this time range. Incidents that began
    elsewhere may affect it too.
  </p>
{/if}
{#if incidents.length > limit}
  <button class="button" type="button" onclick={() => (limit = Infinity)}>Show all {incidents.length}</button>
{/if}

<style>
  li {
    row-gap: 0;
  }
  li + li {
    margin-top: var(--s1);
  }
  a {
    line-height: var(--row);
    overflow-wrap: anywhere;
  }
</style>
