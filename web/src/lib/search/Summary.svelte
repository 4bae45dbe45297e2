<!-- The line above the histogram: count, completeness, cost and plan, and what can be done with the results. -->
<script lang="ts">
  import { formatBytes, formatDuration, formatNumber, plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import CreateAlert from '#lib/rules/CreateAlert.svelte';
  import { Icon, Popover } from '#lib/ui/index.ts';
  import ChartMenu from './ChartMenu.svelte';
  import { messageOf } from './common';
  import Completeness from './Completeness.svelte';
  import DownloadMenu from './DownloadMenu.svelte';
  import LinkMenu from './LinkMenu.svelte';
  import type { Results } from './results.svelte';
  import { eventId } from './row';
  import type { SearchUrl } from './url';

  let { results, url, columns }: { results: Results; url: SearchUrl; columns: string[] } = $props();

  const { answer, search, total } = $derived(results);
  const completeness = $derived((url.live && results.hits) || results.completeness);
  // Events without a message are listed with all their fields.
  const hasColumns = $derived(
    !url.lines &&
      results.rows.every((row) => eventId(row) && row._time) &&
      (url.columns !== undefined || results.rows.some(messageOf)),
  );
  const count = $derived(
    total === undefined
      ? `${formatNumber(results.rows.length)}${results.cursor ? '+' : ''} results`
      : plural(total, 'event'),
  );
</script>

<div class="summary">
  <strong role="status" aria-live={url.live ? 'off' : undefined} data-testid="count">
    {#if results.phase === 'searching'}Searching…{:else if answer}{count}{/if}
  </strong>
  {#if completeness}<Completeness answer={completeness} />{/if}
  <div class="tools" data-optional>
    {#if answer?.stats}
      {const { elapsed_ms, rows_read, bytes_read } = $derived(answer.stats)}
      <Popover label="Query plan" bare>
        {#snippet trigger()}<span class="sr-only">Query plan:</span>
          <span class="note">{formatDuration(elapsed_ms)}</span>{/snippet}
        <div class="stack plan">
          <p>
            The first page took {formatDuration(elapsed_ms)}{rows_read
              ? ` and read ${plural(rows_read, 'event')} (${formatBytes(bytes_read)})`
              : ''}.
          </p>
          <pre>{answer.explain?.lines.join('\n')}</pre>
        </div>
      </Popover>
    {/if}
    {#if search && results.rows.some(eventId)}
      <ChartMenu {search} {columns} stepSeconds={results.hits?.step_s ?? 60} />
    {/if}
    <LinkMenu {url} answeredAt={completeness?.answeredAt} />
    {#if search && completeness}<DownloadMenu
        {search}
        columns={hasColumns ? columns : undefined}
        answeredAt={completeness.answeredAt}
      />{/if}
    {#if url.class === 'logs'}
      <a class="button ghost" href={href('/explain', { q: url.q.trim(), from: url.from, to: url.to })}>
        <Icon name="info" /><span data-label>Explain</span>
      </a>
    {/if}
    <!-- Rules evaluate log events only. -->
    {#if url.class === 'logs'}<CreateAlert language="vql" query={url.q.trim() || '*'} />{/if}
  </div>
</div>

<style>
  .summary,
  .tools {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
  }
  .summary {
    container-type: inline-size;
    gap: 0 var(--s4);
    min-height: var(--touch);
    padding-inline: var(--gutter);
    background: var(--ground);
  }
  strong {
    min-width: 6.5rem;
  }
  .tools {
    margin-inline: auto calc(-1 * var(--s2));
  }
  .plan {
    padding: var(--s2);
  }
  pre {
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  @container (max-width: 900px) {
    .tools :global([data-label]) {
      position: absolute;
      width: 1px;
      overflow: hidden;
      white-space: nowrap;
      clip-path: inset(50%);
    }
  }
  @media (max-width: 699px) {
    .summary {
      min-height: 1.5rem;
      column-gap: var(--s2);
    }
    strong {
      min-width: 0;
    }
  }
</style>
