<!-- The traces that an incident's events name. Renders nothing if they name none. -->
<script lang="ts">
  import { toApiError } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural, sentence } from '#lib/format.ts';
  import type { Row } from '#lib/search/row.ts';
  import { fetchTracePage, titleOfTrace } from '#lib/traces/api.ts';
  import { formatNanos } from '#lib/traces/format.ts';
  import { shortId, traceHref, traceOf, type TraceReference } from '#lib/traces/id.ts';
  import { Card, Status } from '#lib/ui/index.ts';

  let { rows }: { rows: Row[] } = $props();

  async function summarize(reference: TraceReference, signal: AbortSignal) {
    try {
      return { reference, trace: await fetchTracePage(reference.traceId, { limit: 1 }, signal) };
    } catch (cause) {
      const { status, message } = toApiError(cause);
      return { reference, problem: status === 404 ? 'This node has no spans of it.' : sentence(message) };
    }
  }

  const traces = resource((signal) => {
    const named = rows.flatMap((row) => traceOf(row) ?? []);
    const distinct = new Map(named.map((reference) => [reference.traceId, reference]));
    return Promise.all([...distinct.values()].map((reference) => summarize(reference, signal)));
  });
</script>

{#if traces.data?.length}
  <Card title="Traces" flush>
    <ul aria-label="Traces of the evidence">
      {#each traces.data as { reference, trace, problem } (reference.traceId)}
        <li class="row">
          <span class="mono muted">{shortId(reference.traceId)}</span>
          <a class="link" href={traceHref(reference)}>{trace ? titleOfTrace(trace) : 'Open trace'}</a>
          {#if trace?.error_count}<Status tone="bad">{plural(trace.error_count, 'error')}</Status>{/if}
          <span class="note">
            {trace ? `${plural(trace.span_count, 'span')} in ${formatNanos(trace.duration_ns)}` : problem}
          </span>
        </li>
      {/each}
    </ul>
  </Card>
{:else if traces.loading && rows.some(traceOf)}
  <Card title="Traces"><p class="muted" aria-busy="true">Loading…</p></Card>
{/if}

<style>
  li {
    column-gap: var(--s3);
    padding-inline: var(--s4);
    overflow-wrap: anywhere;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  .note {
    margin-inline-start: auto;
  }
</style>
