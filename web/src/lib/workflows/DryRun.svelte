<!-- Tries the text in the editor on a real or made-up incident, without sending or changing anything. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import type { DryRun } from '#lib/api/types.ts';
  import { listIncidents } from '#lib/incidents/api.ts';
  import { describeSubject } from '#lib/incidents/labels.ts';
  import { Card, CodeBlock, ErrorMessage, Field, Status } from '#lib/ui/index.ts';
  import Steps from './Steps.svelte';

  let { text }: { text: string } = $props();

  const recent = resource((signal) => listIncidents({ limit: 25 }, signal));
  const options = $derived([
    { value: '', label: 'A made-up incident' },
    ...(recent.data?.incidents ?? []).map((it) => ({
      value: it.id,
      label: `${it.title} ${describeSubject(it)}`,
    })),
  ]);
  let incident = $state('');
  let labels = $state('');
  let isStructured = $state(false);
  let tried = $state.raw<{ text: string; result: DryRun }>();

  const run = action(async () => {
    const pairs = [...labels.matchAll(/([^\s=]+)=(\S*)/g)].map(([, name, value]) => [name, value]);
    const request = { text, incident: incident || undefined, labels: Object.fromEntries(pairs) };
    tried = { text, result: await api.post<DryRun>('/v1/workflows/dry-run', request) };
  });
</script>

<Card title="Dry run">
  <div class="cards">
    <Field label="Incident" {options} bind:value={incident} />
    <Field label="Labels, such as host=web-1 severity=high" mono bind:value={labels} />
  </div>
  <div class="row">
    <button type="button" class="button" onclick={() => run.run()}>Try it</button>
    <span class="muted" role="status">
      {#if !tried}Queries run, but nothing is sent or changed.
      {:else if tried.text === text}Nothing was sent or changed.
      {:else}The text has changed since this result.{/if}
    </span>
  </div>
  <ErrorMessage error={run.error} />
  {#if tried}
    {#each tried.result.conditions as condition, index (index)}
      <p class="row">
        <Status tone={condition.holds ? 'good' : 'warn'}>{condition.holds ? 'Holds' : 'Does not hold'}</Status>
        <code>{condition.text}</code>
      </p>
    {/each}
    <Steps steps={tried.result.steps} dry />
    <div class="row">
      <button type="button" class="button" aria-expanded={isStructured} onclick={() => (isStructured = !isStructured)}>
        Structured form
      </button>
    </div>
    {#if isStructured}<CodeBlock code={tried.result.structured} label="the structured form" />{/if}
  {/if}
</Card>
