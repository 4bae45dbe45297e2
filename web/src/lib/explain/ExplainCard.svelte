<!-- The probable cause of an incident, a query's events or a time range, or the activity in a security incident. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { CauseAnalysis, Claim, SimilarIncident, Suspect } from '#lib/api/types.ts';
  import ModelSummary from '#lib/assistant/ModelSummary.svelte';
  import { formatZoned, plural } from '#lib/format.ts';
  import Disclosure from '#lib/incidents/Disclosure.svelte';
  import { Card, Loaded, Notice, Text, Time } from '#lib/ui/index.ts';
  import ActivityView from './ActivityView.svelte';
  import Chain from './Chain.svelte';
  import Claims from './Claims.svelte';

  type Parameter = 'incident' | 'q' | 'from' | 'to' | 'baseline_from' | 'baseline_to';
  let { request }: { request: Partial<Record<Parameter, string>> } = $props();

  /** The confidence from which a node that gives no verdict calls a suspect probable. */
  const OLDER_CAUSE_MIN = 0.4;

  const analysis = resource(async (signal) =>
    completed(await api.get<CauseAnalysis>('/v1/explain', { params: request, signal })),
  );

  /** Adds the fields that an older node does not send. */
  function completed(found: CauseAnalysis): CauseAnalysis {
    const isProbable = (found.suspects[0]?.confidence ?? 0) >= OLDER_CAUSE_MIN;
    const { verdict = isProbable ? 'cause' : 'unclear', chain = [], activity = [] } = found;
    return { ...found, verdict, chain, activity };
  }

  function nameOf({ service, host, waiting_for }: Suspect) {
    const place = [service, host].filter(Boolean).join(' on ');
    return waiting_for ? `${place}, waiting for ${waiting_for}` : place;
  }

  const claimsOf = (items: { claim: Claim }[]) => items.map(({ claim }) => claim);
  const pastClaim = ({ id, title, from, resolution }: SimilarIncident): Claim => ({
    text: `${title}, ${formatZoned(from)}: ${resolution ?? 'resolved without a note'}`,
    evidence: [],
    link: `incidents/${id}`,
  });
</script>

{#snippet section(label: string, claims: Claim[], open = false)}
  {#if claims.length}<Disclosure summary={label} {open}><Claims {claims} {label} /></Disclosure>{/if}
{/snippet}

<Card title="Explanation">
  {#snippet actions()}
    <button type="button" class="button ghost" onclick={analysis.reload}>
      {analysis.loading ? 'Analysing…' : 'Analyse again'}
    </button>
  {/snippet}
  <Loaded resource={analysis}>
    {#snippet children(found)}
      {#if !analysis.outdated}
        {const isUnclear = $derived(found.verdict === 'unclear')}
        {const signIns = $derived(found.activity.flatMap(({ sign_in }) => sign_in ?? []))}
        {const summary = $derived(found.summary.filter(({ text }) => signIns.every((signIn) => signIn.text !== text)))}
        {#if !found.complete}
          <Notice tone="warn">
            Some data could not be read, so {found.verdict === 'activity' ? 'some activity' : 'the cause'} may be missing.
          </Notice>
        {/if}
        {#if signIns.length}<Notice tone="bad"><Claims claims={signIns} label="Successful sign-ins" /></Notice>{/if}
        {#if found.chain.length}<Chain steps={found.chain} />{/if}
        <Claims claims={summary} label="Summary" />
        <div>
          {#each found.activity as activity, index (index)}
            <ActivityView {activity} open={index === 0} />
          {/each}
          {#each found.suspects as suspect, index (index)}
            {const name = $derived(`${index + 1}: ${nameOf(suspect)}`)}
            {const confidence = $derived(Math.round(suspect.confidence * 100))}
            {const label = $derived(found.verdict === 'cause' ? `Suspect ${name} (${confidence}%)` : `Lead ${name}`)}
            {@render section(label, claimsOf(suspect.findings), isUnclear)}
          {/each}
          {@render section('Also changed', claimsOf(found.other_findings), isUnclear && !found.suspects.length)}
          {@render section('Ruled out', claimsOf(found.ruled_out), isUnclear)}
          {@render section('Similar incidents', found.similar.map(pastClaim))}
        </div>
        <p class="note">
          {#if found.verdict === 'activity'}
            Searched the log events from <Time value={found.baseline.from} /> to <Time value={found.range.to} zoned />.
          {:else}
            Compared {plural(found.range.events, 'log event')} from <Time value={found.range.from} /> to
            <Time value={found.range.to} zoned /> with a baseline of {plural(found.baseline.events, 'log event')} from
            <Time value={found.baseline.from} /> to <Time value={found.baseline.to} zoned />.
          {/if}
          <Text text={found.caveats.join(' ')} />
        </p>
        <ModelSummary {request} />
      {/if}
    {/snippet}
  </Loaded>
</Card>
