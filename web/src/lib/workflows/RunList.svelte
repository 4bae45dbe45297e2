<!-- Runs, the newest first, with their open questions. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { capitalize } from '#lib/format.ts';
  import { Empty, Loaded, Status, Table, Time } from '#lib/ui/index.ts';
  import { listRuns, runLink, TONES } from './api';
  import Question from './Question.svelte';

  let { workflow, incident, inState }: { workflow?: string; incident?: string; inState?: string } = $props();

  const LIMIT_MAX = 3200;
  let limit = $state(50);
  const listed = resource((signal) => listRuns({ workflow, incident, state: inState, limit }, signal), {
    live: ['incidents'],
  });
  const columns = $derived(['Workflow', ...(incident ? [] : ['Incident']), 'State', 'Started']);
</script>

<Loaded resource={listed}>
  {#snippet children({ runs, more })}
    {#if runs.length}
      <Table
        label="Runs"
        {columns}
        rows={runs}
        key={({ id }) => id}
        hasDetail={(run) => Boolean(run.question ?? run.note)}
      >
        {#snippet row(run)}
          <th scope="row">
            <a class="link" href={runLink(run)}>{run.name}<span class="sr-only">, {run.started}</span></a>
          </th>
          {#if !incident}<td>{[run.title, run.labels.host].filter(Boolean).join(' on ') || '–'}</td>{/if}
          <td><Status tone={TONES[run.state]}>{capitalize(run.state)}</Status></td>
          <td><Time value={run.started} /></td>
        {/snippet}
        {#snippet detail(run)}
          {#if run.note}<p class="note">{run.note}</p>{/if}
          <Question {run} onchange={listed.reload} />
        {/snippet}
      </Table>
      {#if more && limit < LIMIT_MAX}
        <button type="button" class="button" onclick={() => (limit *= 4)}>Show more runs</button>
      {:else if more}<p class="note">These are the newest. The audit log has all.</p>{/if}
    {:else}
      <Empty title="No runs" />
    {/if}
  {/snippet}
</Loaded>
