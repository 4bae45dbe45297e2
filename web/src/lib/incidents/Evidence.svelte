<!-- The events behind an incident, with links to Search. -->
<script lang="ts">
  import { api, toApiError } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { getRule, linkableQuery } from '#lib/rules/api.ts';
  import { eventPath } from '#lib/search/query.ts';
  import type { Row } from '#lib/search/row.ts';
  import { addCondition, equals } from '#lib/search/vql.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Loaded } from '#lib/ui/index.ts';
  import type { IncidentDetails } from './api';
  import EventLines from './EventLines.svelte';
  import EvidenceTraces from './EvidenceTraces.svelte';
  import { eventLabels } from './labels';

  let { details }: { details: IncidentDetails } = $props();

  const SHOWN = 8;
  const incident = $derived(details.incident);
  // Strings, so that a refresh of the incident loads nothing unless they changed.
  const ids = $derived(details.evidence.slice(-SHOWN).reverse().join());
  const ruleId = $derived(incident.rule);

  async function load(id: string, signal: AbortSignal): Promise<Row | undefined> {
    try {
      return await api.get<Row>(eventPath(id), { signal });
    } catch (error) {
      if (toApiError(error).status !== 404) throw error;
    }
  }

  const events = resource((signal) => Promise.all(ids ? ids.split(',').map((id) => load(id, signal)) : []));
  const rule = resource((signal) => getRule(ruleId, signal));
  const rows = $derived(events.data?.filter((row) => row !== undefined) ?? []);

  const filter = $derived(linkableQuery(rule.data?.query));

  // A label narrows the search only if the events are stored with it. Events of other hosts may follow, so `host`
  // would hide evidence unless the rule groups by it. Without the rule's filter it is the best there is.
  const query = $derived.by(() => {
    const byHost = !filter || /^group-by:.*\bhost\b/m.test(rule.data?.text ?? '');
    const shared = eventLabels(incident).filter(
      ([name, value]) => (name !== 'host' || byHost) && rows.every((row) => String(row[name]) === value),
    );
    const conditions = rows.length ? shared.map(([name, value]) => equals(name, value)) : [];
    return conditions.reduce((q, condition) => addCondition(q, condition), filter);
  });
  const range = $derived({
    from: new Date(Date.parse(incident.from) - 60_000).toJSON(),
    to: new Date(Date.parse(incident.to) + 60_000).toJSON(),
  });
</script>

<Card title="Evidence" flush>
  {#snippet actions()}
    <a class="link" href={href('/search', { q: query, ...range })}>
      {filter ? 'Open in Search' : 'Search this time range'}
    </a>
  {/snippet}
  <Loaded resource={events}>
    {#snippet children(all)}
      <EventLines {rows} {query} />
      {#if all.length === 0}
        <p class="note">The incident names no events. Rules that detect missing events have none to show.</p>
      {:else if rows.length < all.length}
        <p class="note">
          {plural(all.length - rows.length, 'event')} cannot be shown: erased, expired, or not replicated to this node yet.
        </p>
      {:else if rows.length < incident.events}
        <p class="note">A sample of {rows.length} out of {plural(incident.events, 'event')}.</p>
      {/if}
    {/snippet}
  </Loaded>
  {#if rule.data?.query && !filter}
    <p class="note">The rule’s filter is too long for a search, so the links to Search show other events too.</p>
  {/if}
</Card>
{#if session.can('readTraces')}<EvidenceTraces {rows} />{/if}

<style>
  p {
    padding: var(--s2) var(--s4);
  }
</style>
