<!-- One run: its question, its steps and the incident as it was at the start. -->
<script lang="ts">
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { capitalize } from '#lib/format.ts';
  import { incidentPath } from '#lib/incidents/api.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, confirm, ErrorMessage, Loaded, Notice, Status, Time } from '#lib/ui/index.ts';
  import { cancelRun, getRun, TONES } from './api';
  import Question from './Question.svelte';
  import Steps from './Steps.svelte';

  let { id }: { id: string } = $props();

  const shown = resource((signal) => getRun(id, signal), { live: ['incidents'] });
  const cancel = action(async () => {
    const message = 'Its remaining steps are not taken. Actions that are in force stay.';
    if (!(await confirm({ title: 'End this run?', message, action: 'End run' }))) return;
    await cancelRun(id);
    await shown.reload();
  });
</script>

<Loaded resource={shown}>
  {#snippet children(run)}
    <div class="columns">
      <Card title={run.name}>
        {#snippet actions()}
          {#if session.can('operateAll')}
            <a class="button" href={href('/workflows', { id: run.workflow })}>View workflow</a>
            {#if !run.ended}<button type="button" class="button" onclick={() => cancel.run()}>End run</button>{/if}
          {/if}
        {/snippet}
        <p class="row">
          <span role="status"><Status tone={TONES[run.state]}>{capitalize(run.state)}</Status></span>
          <span class="muted">Started by {run.by}, <Time value={run.started} /></span>
        </p>
        <ErrorMessage error={cancel.error} />
        {#if run.note}<Notice tone="warn">{run.note}</Notice>{/if}
        <Question {run} onchange={shown.reload} />
        <Steps steps={run.steps} />
      </Card>
      {#if run.incident}
        <Card title="Incident">
          <a class="link" href={href(incidentPath(run.incident))}>{run.title || 'Open the incident'}</a>
          <dl class="kv">
            {#each Object.entries(run.labels) as [name, value] (name)}
              <div>
                <dt>{name}</dt>
                <dd>{value}</dd>
              </div>
            {/each}
          </dl>
        </Card>
      {/if}
    </div>
  {/snippet}
</Loaded>
