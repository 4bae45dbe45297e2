<!-- One rule: its state, incidents, editor, backtest and history. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { sentence } from '#lib/format.ts';
  import IncidentSeverity from '#lib/incidents/IncidentSeverity.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { confirm, Empty, ErrorMessage, Loaded, Notice, Page, toast } from '#lib/ui/index.ts';
  import { getRule, isMetricFile, rulePath, severityOf } from './api';
  import MetricRules from './MetricRules.svelte';
  import RuleEditor from './RuleEditor.svelte';
  import RuleIncidents from './RuleIncidents.svelte';
  import RuleState from './RuleState.svelte';
  import RuleToggle from './RuleToggle.svelte';
  import Versions from './Versions.svelte';

  let { id }: { id: string } = $props();

  // No live update announces the progress of a rule that is learning.
  const details = resource((signal) => getRule(id, signal), { live: ['rules'], everyMs: 5000 });
  const canEdit = $derived(session.can('operate'));
  let editor = $state<RuleEditor>();

  const remove = action(async () => {
    const message = 'It stops running on every node, and its incidents are resolved. Its versions are kept.';
    if (!(await confirm({ title: 'Delete this rule?', message, action: 'Delete', danger: true }))) return;
    await api.delete(`/v1${rulePath(id)}`);
    toast('Rule deleted');
    await details.reload();
  });
</script>

<Page kind="Rule" title={details.data?.title || id}>
  {#snippet status()}
    {#if details.data}
      <RuleState rule={details.data} />
      {#if !isMetricFile(details.data)}<IncidentSeverity severity={severityOf(details.data)} />{/if}
    {/if}
  {/snippet}
  {#snippet actions()}
    {#if details.data && details.data.state !== 'deleted' && canEdit}
      <RuleToggle rule={details.data} onchange={details.reload} />
      <button type="button" class="button danger" onclick={remove.run}>Delete</button>
    {/if}
  {/snippet}

  <ErrorMessage error={remove.error} />
  {#if details.error?.status === 404}
    <Empty title="This node has no rule with this ID">
      It may not have been replicated yet. <a href={href('/rules')}>Show all rules</a>.
    </Empty>
  {:else}
    <Loaded resource={details}>
      {#snippet children(rule)}
        {#each rule.problems as { line, message }, index (index)}
          <Notice tone="bad">This node cannot run the active version. Line {line}: {sentence(message)}</Notice>
        {/each}
        {#if rule.state === 'deleted'}
          <Notice>This rule is deleted. Saving its definition restores it.</Notice>
        {:else if rule.version && rule.active_version && rule.active_version !== rule.version}
          <Notice tone="warn">
            <p>The definition below is saved, but an older version is active.</p>
            {#if canEdit}<RuleToggle {rule} enable label="Activate the latest version" onchange={details.reload} />{/if}
          </Notice>
        {/if}
        <div class="columns">
          <div class="stack">
            {#if isMetricFile(rule) && session.can('readAllMetrics')}<MetricRules file={id} />{/if}
            <RuleIncidents {rule} />
            <RuleEditor bind:this={editor} {rule} onchange={details.reload} />
          </div>
          <Versions {rule} onload={(text) => editor?.load(text)} />
        </div>
      {/snippet}
    </Loaded>
  {/if}
</Page>
