<!-- A language model's wording of an explanation. It shows nothing unless an operator has enabled a model. -->
<script lang="ts">
  import { api, type Params } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { AssistantAnswer, AssistantStatus } from '#lib/api/types.ts';
  import { ErrorMessage } from '#lib/ui/index.ts';
  import Statements from './Statements.svelte';

  /** The parameters of `/v1/explain`. */
  let { request }: { request: Params } = $props();

  // A live update of the page passes an equal request, which must not cost tokens.
  const subject = $derived(JSON.stringify(request));
  let askedFor = $state('');
  let showsPreview = $state(false);

  const status = resource((signal) => api.get<AssistantStatus>('/v1/assistant', { signal }));
  const enabled = $derived(Boolean(status.data?.provider));

  function summarise(options: Params, signal: AbortSignal) {
    const params = { ...JSON.parse(subject), ...options };
    return api.post<AssistantAnswer>('/v1/assistant/summary', undefined, { params, signal });
  }

  const report = resource(async (signal) => (enabled ? summarise({ if_sampled: askedFor !== subject }, signal) : null));
  const preview = resource(async (signal) => (showsPreview ? summarise({ preview: true }, signal) : null));
  const answer = $derived(report.outdated ? undefined : report.data?.answer);

  function ask() {
    if (report.loading) return;
    if (askedFor === subject) report.reload();
    askedFor = subject;
  }
</script>

{#if enabled}
  <section aria-label="Summary by a language model">
    <h3>Summary by {status.data?.model}</h3>
    <p class="muted" role="status">
      {report.loading ? 'The model is writing…' : 'A language model can be wrong. Check the evidence.'}
    </p>
    <ErrorMessage error={report.error} />
    {#if answer}
      <Statements {answer} />
    {/if}
    {#each report.data?.notes ?? [] as note (note)}
      <p class="muted">{note}</p>
    {/each}
    <div class="actions">
      <button class="button" aria-disabled={report.loading} onclick={ask}>
        {answer ? 'Update summary' : 'Summarise'}
      </button>
      <button class="button" aria-expanded={showsPreview} onclick={() => (showsPreview = !showsPreview)}>
        What the model gets
      </button>
    </div>
    <ErrorMessage error={preview.error} />
    {#each preview.data?.previews ?? [] as { instructions, data, sha256 } (sha256)}
      <pre>{[instructions, data].join('\n\n')}</pre>
    {:else}
      {#if preview.data}<p>Nothing, because there is no evidence to cite.</p>{/if}
    {/each}
  </section>
{/if}

<style>
  section {
    display: grid;
    gap: var(--s2);
    margin-top: var(--s3);
    padding-top: var(--s3);
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }

  .actions {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s2);
  }

  pre {
    white-space: pre-wrap;
  }
</style>
