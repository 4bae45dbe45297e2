<!-- Loads all pages of a trace, or says why there is none. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber, sentence } from '#lib/format.ts';
  import { href, setParams } from '#lib/nav.ts';
  import { Card, Empty, ErrorMessage, Page } from '#lib/ui/index.ts';
  import { fetchTrace, logSearch } from './api';
  import { shortId } from './id';
  import TraceView from './TraceView.svelte';

  let { traceId }: { traceId: string } = $props();

  let progress = $state('');

  function report(loaded: number, total: number) {
    progress = `${formatNumber(loaded)} of ${formatNumber(total)} spans`;
  }

  const archive = $derived(page.url.searchParams.get('archive') === 'true');
  const trace = resource((signal) => fetchTrace(traceId, archive, report, signal));
</script>

{#if trace.data}
  <TraceView trace={trace.data} {archive} onrefresh={trace.reload}><ErrorMessage error={trace.error} /></TraceView>
{:else}
  <Page title="Trace {shortId(traceId)}">
    {#if trace.loading}
      <p class="muted" aria-busy="true">Loading… {progress}</p>
    {:else if trace.error?.status === 404}
      <Card flush>
        <Empty title="Trace not found">
          <p>{sentence(trace.error.message)}</p>
          <p>
            Spans arrive a few seconds after they end. The trace may also have been dropped by sampling, or have
            expired.
          </p>
          <div class="row">
            <button class="button" type="button" onclick={trace.reload}>Look again</button>
            {#if !archive}
              <button class="button" type="button" onclick={() => setParams({ archive: true })}>
                Include the archive
              </button>
            {/if}
            <a class="button" href={href('/search', logSearch(traceId))}>Search for its log lines</a>
          </div>
        </Empty>
      </Card>
    {:else}
      <ErrorMessage error={trace.error} retry={trace.reload} />
    {/if}
  </Page>
{/if}
