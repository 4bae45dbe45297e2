<!-- A rule's latest incidents, updated live. Without any, it explains when the first one will appear. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { listIncidents } from '#lib/incidents/api.ts';
  import IncidentList from '#lib/incidents/IncidentList.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Empty, Loaded, Time } from '#lib/ui/index.ts';
  import { isMetricFile, type RuleDetails } from './api';
  import { eventsNeeded } from './draft';
  import TestEvent from './TestEvent.svelte';

  let { rule }: { rule: RuleDetails } = $props();

  const TEST_EVENTS_MAX = 100;
  const id = $derived(rule.id);
  const list = resource((signal) => listIncidents({ rule: id, limit: 5 }, signal), { live: ['incidents'] });
  const active = $derived(rule.versions.find(({ version }) => version === rule.active_version));
  const needed = $derived(active && eventsNeeded(active.text));
  const since = $derived(rule.activations.at(-1)?.at);
</script>

<Card title="Incidents" flush>
  {#snippet actions()}
    {#if list.data?.more}<a class="link" href={href('/incidents', { rule: id, state: 'all' })}>Show all</a>{/if}
    {#if active?.latest && rule.query && needed && needed <= TEST_EVENTS_MAX && session.can('operate')}
      <TestEvent query={rule.query} count={needed} />
    {/if}
  {/snippet}
  <Loaded resource={list}>
    {#snippet children({ incidents })}
      {#if incidents.length}
        <IncidentList {incidents} />
      {:else if rule.state === 'active' && isMetricFile(rule)}
        <Empty title="No incidents">Each series for which an alerting rule fires gets an incident.</Empty>
      {:else if rule.state === 'active' && since}
        <Empty title="Waiting for new events">
          The rule applies to events that arrive after <Time value={since} zoned />.
          <strong>Earlier events do not count.</strong>
          {#if needed}Send {plural(needed, 'matching event')}, and within seconds{:else}When its condition is met,{/if}
          an incident appears here and under <a href={href('/incidents')}>Incidents</a> on every node.
        </Empty>
      {:else}
        <Empty title="No incidents">The rule opens incidents only while it is active and has no errors.</Empty>
      {/if}
    {/snippet}
  </Loaded>
</Card>
