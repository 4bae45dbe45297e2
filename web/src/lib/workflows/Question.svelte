<!-- The open question of a run, with a button for each answer. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { capitalize } from '#lib/format.ts';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Time, toast } from '#lib/ui/index.ts';
  import { answerRun, type Run } from './api';

  let { run, onchange }: { run: Run; onchange: () => void } = $props();

  const answer = action(async (choice: string) => {
    await answerRun(run, choice);
    toast(`Answered ${choice}`);
    onchange();
  });
</script>

{#if run.question}
  <div class="row" role="group" aria-label={run.question.text}>
    <strong>{run.question.text}</strong>
    {#if session.can('operateAll')}
      {#each run.question.choices as choice, index (index)}
        <button type="button" class="button" onclick={() => answer.run(choice)}>{capitalize(choice)}</button>
      {/each}
    {/if}
    <span class="muted">An operator can answer until <Time value={run.question.until} /></span>
  </div>
{/if}
<ErrorMessage error={answer.error} />

<style>
  strong {
    overflow-wrap: anywhere;
  }
</style>
