<!-- A loaded trace: its summary, what it lacks, and its waterfall or all of its log lines. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { page } from '$app/state';
  import { saveFile } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber, formatTime, formatZoned, plural, sentence } from '#lib/format.ts';
  import { href, setParams } from '#lib/nav.ts';
  import Completeness from '#lib/search/Completeness.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { CopyButton, Empty, Icon, Loaded, Notice, Page, Status, Tabs, Text } from '#lib/ui/index.ts';
  import { fetchLogLines, LOG_LINES_MAX, logSearch, titleOfTrace, type Trace } from './api';
  import { formatNanos } from './format';
  import Gaps from './Gaps.svelte';
  import LogLines from './LogLines.svelte';
  import { toLogLines } from './logs';
  import Waterfall from './Waterfall.svelte';
  import { WaterfallState } from './state.svelte';
  import WaterfallTools from './WaterfallTools.svelte';

  interface Props {
    trace: Trace;
    archive: boolean;
    onrefresh: () => void;
    /** Further notices. */
    children: Snippet;
  }
  let { trace, archive, onrefresh, children }: Props = $props();

  let waterfall = $state<Waterfall>();

  const view = new WaterfallState(() => trace);
  const title = $derived(titleOfTrace(trace));
  const readsLogs = $derived(session.can('readLogs'));
  const logs = resource(async (signal) => (readsLogs ? fetchLogLines(trace, archive, signal) : undefined));
  const lines = $derived(toLogLines(logs.data?.rows ?? [], trace.start));
  const search = $derived({ ...logSearch(trace.trace_id, trace), archive: archive || null });

  const showsLogs = $derived(readsLogs && page.url.searchParams.get('view') === 'logs');
  const tabs = $derived([
    { id: 'spans', label: 'Waterfall' },
    { id: 'logs', label: logs.data ? `Log lines (${formatNumber(lines.length)})` : 'Log lines' },
  ]);

  const download = () => saveFile(`trace-${trace.trace_id}.json`, JSON.stringify(trace), 'application/json');
</script>

<Page {title} kind="Trace" full>
  <div class="summary">
    <div class="row">
      <div class="title" aria-hidden="true"><Text text={title} /></div>
      <div class="id">
        <code class="muted">{trace.trace_id}</code>
        <CopyButton text={trace.trace_id} label="Copy the trace ID" iconOnly />
      </div>
      <button class="button" type="button" onclick={download}><Icon name="download" />Download</button>
      <button class="button" type="button" onclick={onrefresh}><Icon name="refresh" />Refresh</button>
    </div>
    <ul class="row facts" aria-label="Summary">
      <li><strong>{formatNanos(trace.duration_ns, 4)}</strong></li>
      <li>{formatTime(trace.start, 'date')} {formatZoned(trace.start, 'millis')}</li>
      <li>{plural(trace.span_count, 'span')}</li>
      <li>{plural(trace.services.length, 'service')}</li>
      {#if trace.error_count > 0}<li><Status tone="bad">{plural(trace.error_count, 'error')}</Status></li>{/if}
      {#if trace.complete}<li class="muted">No node is missing</li>{/if}
    </ul>
    {@render children()}
    <Gaps answer={trace} />
    {#if !archive && trace.missing.some(({ kind }) => kind === 'archived')}
      <button class="button" type="button" onclick={() => setParams({ archive: true })}>Include the archive</button>
    {/if}
    {#if view.skewed.length > 0}
      <Notice tone="warn">
        The clocks of the machines seem to differ: see {plural(view.skewed.length, 'span')} marked “clock skew”. Times are
        shown as they were recorded, so the order of the bars and the length of the trace may be wrong.
      </Notice>
    {/if}
    {#if view.openKey && !view.open}
      <Notice>Span <code>{view.openKey}</code> is not in this trace. A span is sent only when it ends.</Notice>
    {/if}
    {#if logs.error && !showsLogs}
      <Notice tone="warn">The log lines could not be loaded. {sentence(logs.error.message)}</Notice>
    {:else if logs.data?.partial_reason && !showsLogs}
      <Notice tone="warn">Some log lines may be missing. {sentence(logs.data.partial_reason)}</Notice>
    {:else if lines.length >= LOG_LINES_MAX}
      <Notice>
        Only the first {plural(LOG_LINES_MAX, 'log line')} are shown.
        <a href={href('/search', search)}>Search has all of them.</a>
      </Notice>
    {/if}
  </div>
  <div class="row bar" aria-busy={logs.loading}>
    {#if readsLogs}
      <Tabs
        label="View"
        {tabs}
        value={showsLogs ? 'logs' : 'spans'}
        onchange={(id) => setParams({ view: id === 'logs' ? id : null }, { replace: true })}
      />
    {/if}
    {#if showsLogs}
      {#if logs.data}<Completeness answer={logs.data} />{/if}
      <a class="link" href={href('/search', search)}>Open in Search</a>
    {:else}
      <WaterfallTools {view} onleave={() => waterfall?.focus()} />
    {/if}
  </div>
  {#if showsLogs}
    <div class="logs">
      <Loaded resource={logs}>
        {#if lines.length > 0}
          <LogLines {lines} {search} mixed />
        {:else}
          <Empty title="No log lines name this trace">
            A log event appears here if it has the field <code>trace_id</code>, and at its span if it also has
            <code>span_id</code>. OpenTelemetry's logging libraries add both.
          </Empty>
        {/if}
      </Loaded>
    </div>
  {:else}
    <Waterfall bind:this={waterfall} {view} {lines} logSearch={search} />
  {/if}
</Page>

<style>
  .summary {
    padding: var(--s1) var(--gutter) var(--s3);
  }
  .summary > :global(.notice) {
    margin-top: var(--s2);
  }
  .title {
    margin-inline-end: auto;
    font-size: var(--size-title);
    font-weight: var(--bold);
    overflow-wrap: anywhere;
  }
  .id {
    display: flex;
    align-items: center;
  }
  .facts {
    column-gap: var(--s6);
  }
  .bar {
    padding-inline: 6px;
    border-block: 1px solid var(--line);
    background: var(--surface);
  }
  .link {
    margin-inline: auto 10px;
  }
  .logs {
    flex: 1;
    min-height: 0;
    padding: var(--s2) var(--gutter);
    overflow: auto;
    background: var(--surface);
  }
</style>
