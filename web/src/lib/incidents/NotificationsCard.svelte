<!-- Where an incident's notifications go, and the silences or incidents that suppress them. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatTimesIn } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { describeMatcher } from '#lib/rules/titles.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, ErrorMessage, Text, Time } from '#lib/ui/index.ts';
  import { listIncidents, listSilences, type IncidentDetails } from './api';
  import Disclosure from './Disclosure.svelte';
  import EndSilence from './EndSilence.svelte';
  import IncidentLinks from './IncidentLinks.svelte';
  import { eventLabels, matcher } from './labels';
  import SilenceDialog from './SilenceDialog.svelte';

  let { details, onchange }: { details: IncidentDetails; onchange: () => void } = $props();

  const incident = $derived(details.incident);
  const { id, rule, state: incidentState } = $derived(incident);
  const silences = resource(listSilences, { live: ['silences'] });
  // `silenced_by` is empty once an incident is acknowledged or resolved, so the node tests each silence's matchers.
  const covering = resource(async (signal) => {
    const [wanted, ofRule] = [id, matcher('rule', rule)];
    if (incidentState === 'open' || incidentState === 'silenced') return [];
    const found: string[] = [];
    for (const silence of silences.data?.filter(({ state }) => state === 'active') ?? []) {
      const { incidents } = await listIncidents({ label: [...silence.tests, ofRule], limit: 1000 }, signal);
      if (incidents.some((other) => other.id === wanted)) found.push(silence.id);
    }
    return found;
  });
  const active = $derived(
    silences.data?.filter(
      ({ id, state }) => state === 'active' && (incident.silenced_by.includes(id) || covering.data?.includes(id)),
    ) ?? [],
  );
  let dialog: SilenceDialog;

  function silence() {
    const labels = eventLabels(incident).map(([name, value]) => matcher(name, value));
    dialog.show([matcher('rule', incident.rule), ...labels]);
  }

  function changed() {
    silences.reload();
    onchange();
  }

  /** The node's explanation has timestamps to the nanosecond. */
  const readable = (sentence: string) => formatTimesIn(sentence);
</script>

<Card title="Notifications">
  <div class="stack">
    {#each new Set(incident.policies) as policy (policy)}
      <p>Its escalation policy is <a href={href('/oncall/policies', { id: policy })}>{policy}</a>.</p>
    {/each}
    {#if incident.receivers.length}
      <p>The current routes notify <strong>{[...new Set(incident.receivers)].join(', ')}</strong>.</p>
    {:else if !incident.policies?.length && details.timeline.some(({ what }) => what === 'workflow')}
      <p>No route sends this incident to a receiver. The timeline shows whether a workflow has notified anybody.</p>
    {:else if !incident.policies?.length}
      <p>
        Nobody is notified: no route sends this incident to a receiver.
        {#if session.can('operateAll')}<a href={href('/oncall/routes')}>Choose who is told</a>.{/if}
      </p>
    {/if}
    {#if incident.inhibited_by.length}
      <p>Inhibited while <IncidentLinks ids={incident.inhibited_by} /> is unresolved.</p>
    {/if}
    <ErrorMessage error={silences.error ?? covering.error} retry={silences.reload} />
    {#each active as silence (silence.id)}
      <div class="silence">
        <p>
          Silenced by <strong>{silence.by}</strong> until <Time value={silence.until} />:
          <Text text={silence.comment} />
        </p>
        <p class="mono muted">{silence.tests.map(describeMatcher).join(', ')}</p>
        {#if session.can('operate')}<EndSilence {silence} onchange={changed} />{/if}
      </div>
    {/each}
    {#if session.can('operate')}
      <div><button type="button" class="button" onclick={silence}>Silence…</button></div>
    {/if}
  </div>
  <Disclosure summary="Who is notified next, and why">
    <ul class="stack muted">
      {#each details.why as sentence, index (index)}<li>{readable(sentence)}</li>{/each}
    </ul>
  </Disclosure>
</Card>
<SilenceDialog bind:this={dialog} onchange={changed} />

<style>
  .stack {
    overflow-wrap: anywhere;
  }
  .silence {
    padding: var(--s3);
    border-radius: var(--round-small);
    background: var(--inset);
  }
</style>
