<!-- Who a policy pages and when, as the node plans it for the text in the editor. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { capitalize, formatDuration } from '#lib/format.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import { fromWall, zoneName } from '#lib/time-zone.ts';
  import { Card, ErrorMessage, Field, Status, Table, Time } from '#lib/ui/index.ts';
  import { previewPolicy } from './api';

  let { text }: { text: string } = $props();

  const SEVERITIES = ['critical', 'high', 'medium', 'low', 'informational'];
  const options = SEVERITIES.map((value) => ({ value, label: capitalize(value) }));
  let severity = $state('high');
  let start = $state('');

  const typed = debounced(() => text);
  const preview = resource(
    async (signal) => {
      const request = { text: typed.value, severity, at: start ? new Date(fromWall(start)).toJSON() : 'now' };
      return request.text ? previewPolicy(request, signal) : undefined;
    },
    { live: ['documents'] },
  );
</script>

<Card title="Who is paged when">
  <div class="row">
    <Field label="Severity" {options} bind:value={severity} />
    <Field label="Start ({zoneName()}; empty for now)" type="datetime-local" bind:value={start} />
  </div>
  {#if preview.error?.status === 400}
    <p class="muted">The preview appears when the policy is valid, and every step and the last resort name somebody.</p>
  {:else if preview.error}
    <ErrorMessage error={preview.error} retry={preview.reload} />
  {:else if preview.data}
    <Table label="Pages if nobody acknowledges" columns={['Step', 'When', 'Pages']} rows={preview.data.steps}>
      {#snippet row(step)}
        <td>{capitalize(step.name)}</td>
        <td>
          <p>{step.after_ms ? `After ${formatDuration(step.after_ms)}` : 'At once'}</p>
          <p class="muted"><Time value={step.at} /></p>
        </td>
        <td>
          {#each step.pages as { to, after_ms }, index (index)}
            <p>
              <strong>{to}</strong>
              {#if after_ms > step.after_ms}{formatDuration(after_ms - step.after_ms)} later{/if}
            </p>
          {/each}
          {#each step.skipped as reason, index (index)}
            <p><Status tone={step.gap ? 'bad' : 'warn'}>{reason.replaceAll('`', '')}</Status></p>
          {/each}
        </td>
      {/snippet}
    </Table>
  {:else}
    <p class="muted">Say whom to page, and the preview appears here.</p>
  {/if}
</Card>
