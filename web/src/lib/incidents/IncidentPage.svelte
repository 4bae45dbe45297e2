<!-- One incident: its state, actions, timeline, evidence or graph, and labels. -->
<script lang="ts">
  import { page } from '$app/state';
  import IncidentActions from '#lib/actions/IncidentActions.svelte';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import AssetsCard from '#lib/assets/AssetsCard.svelte';
  import ExplainCard from '#lib/explain/ExplainCard.svelte';
  import { capitalize, plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { isBuiltIn, ruleIdOf, rulePath } from '#lib/rules/api.ts';
  import { session } from '#lib/session.svelte.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { Card, CopyButton, Empty, ErrorMessage, Loaded, Page, Text, Time, toast } from '#lib/ui/index.ts';
  import RunList from '#lib/workflows/RunList.svelte';
  import AlertGraph from './AlertGraph.svelte';
  import Annotations from './Annotations.svelte';
  import AnomalyChart from './AnomalyChart.svelte';
  import { decide, getIncident } from './api';
  import CommentForm from './CommentForm.svelte';
  import DecisionDialog from './DecisionDialog.svelte';
  import Evidence from './Evidence.svelte';
  import IncidentSeverity from './IncidentSeverity.svelte';
  import { describeState, describeSubject, hasLostItsRule } from './labels';
  import NotificationsCard from './NotificationsCard.svelte';
  import OwnerCard from './OwnerCard.svelte';
  import Timeline from './Timeline.svelte';

  let { id }: { id: string } = $props();

  const details = resource((signal) => getIncident(id, signal), { live: ['incidents'] });
  const incident = $derived(details.data?.incident);
  let dialog: DecisionDialog;

  const toggle = action(async (decision: 'acknowledge' | 'unacknowledge') => {
    await decide(id, { decision });
    toast(`Incident ${decision}d`);
    await details.reload();
  });

  // One button for the next step keeps the focus in place. Only acknowledging works without a dialog.
  const next = $derived(
    incident?.state === 'resolved' ? 'reopen' : incident?.state === 'acknowledged' ? 'resolve' : 'acknowledge',
  );

  function advance() {
    if (next === 'acknowledge') toggle.run(next);
    else dialog.show(next);
  }
</script>

<Page title={incident?.title ?? 'Incident'}>
  {#snippet status()}
    {#if incident}
      {const labels = $derived(describeSubject(incident))}
      <div class="facts">
        <IncidentSeverity severity={incident.severity} />
        <strong role="status">{capitalize(describeState(incident))}</strong>
        {#if labels}<span class="mono"><Text text={labels} /></span>{/if}
        <span>Started <Time value={incident.from} format="ago" /></span>
        {#if !incident.alert}<span>{plural(incident.events, 'event')}</span>{/if}
      </div>
    {/if}
  {/snippet}
  {#snippet actions()}
    {#if incident && session.can('operate') && !hasLostItsRule(incident)}
      <button type="button" class={['button', { primary: next !== 'reopen' }]} onclick={advance}>
        {capitalize(next)}
      </button>
      {#if next === 'acknowledge'}
        <button type="button" class="button" onclick={() => dialog.show('resolve')}>Resolve</button>
      {/if}
    {/if}
    {#if incident}<a class="button" href={href(`/incidents/${incident.id}/postmortem`)}>Postmortem draft</a>{/if}
    {#if incident}<CopyButton text={page.url.origin + page.url.pathname} label="Copy link" />{/if}
  {/snippet}

  <ErrorMessage error={toggle.error} />
  {#if details.error?.status === 404}
    <Empty title="This node does not have the incident">
      It has expired, or has not been replicated to {session.node} yet. In that case it appears here by itself.
      <a href={href('/incidents', { state: 'all' })}>Show all incidents</a>.
    </Empty>
  {:else}
    <Loaded resource={details}>
      {#snippet children(data)}
        {const { description, rule, labels, alert } = $derived(data.incident)}
        {const ruleId = $derived(ruleIdOf(data.incident))}
        {#if description}<p class="prose description">{description}</p>{/if}
        <div class="columns">
          <div class="stack">
            {#if data.timeline.some(({ what }) => what === 'action')}<IncidentActions incident={data.incident} />{/if}
            {#if data.anomaly}<AnomalyChart anomaly={data.anomaly} />{/if}
            {#if !isBuiltIn(rule) || alert}<ExplainCard request={{ incident: id }} />{/if}
            {#if data.timeline.some(({ what }) => what === 'workflow')}
              <Card title="Workflow runs"><RunList incident={id} /></Card>
            {/if}
            {#if alert}
              {#if alert.expr && session.can('readMetrics')}<AlertGraph incident={data.incident} {alert} />{/if}
              <Annotations incident={data.incident} {alert} />
            {:else if !isBuiltIn(rule)}<Evidence details={data} />{/if}
            <Card title="Timeline">
              {#snippet actions()}<span class="note">{zoneName()}</span>{/snippet}
              <Timeline details={data} />
              {#if session.can('operate')}<CommentForm {id} onchange={details.reload} />{/if}
            </Card>
          </div>
          <div class="stack">
            <OwnerCard
              incident={data.incident}
              onask={(kind) => dialog.show(kind)}
              onunacknowledge={() => toggle.run('unacknowledge')}
            />
            {#if data.incident.assets?.length}<AssetsCard assets={data.incident.assets} />{/if}
            <NotificationsCard details={data} onchange={details.reload} />
            <Card title="Labels">
              {#snippet actions()}
                {#if ruleId}<a class="link" href={href(rulePath(ruleId))}>View rule</a>{/if}
              {/snippet}
              <dl class="kv">
                {#each Object.entries(labels).filter(([name]) => name !== 'rule') as [name, value] (name)}
                  <div>
                    <dt><Text text={name} /></dt>
                    <dd><Text text={value} /></dd>
                  </div>
                {/each}
              </dl>
            </Card>
          </div>
        </div>
      {/snippet}
    </Loaded>
  {/if}
</Page>
<DecisionDialog bind:this={dialog} {id} onchange={details.reload} />

<style>
  .facts {
    display: flex;
    flex-basis: 100%;
    flex-wrap: wrap;
    gap: 0 var(--s4);
    align-items: center;
    margin-bottom: var(--s1);
    overflow-wrap: anywhere;
  }
  @media (min-width: 700px) {
    .facts {
      order: 1;
    }
  }
  .description {
    white-space: pre-line;
    overflow-wrap: anywhere;
  }
</style>
