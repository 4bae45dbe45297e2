<!-- Runs a rule over stored events and shows what it would have found. Nothing is stored and nobody is notified. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { plural } from '#lib/format.ts';
  import EventLines from '#lib/incidents/EventLines.svelte';
  import { describeLabels } from '#lib/incidents/labels.ts';
  import { href } from '#lib/nav.ts';
  import type { Row } from '#lib/search/row.ts';
  import { Card, ErrorMessage, Field, Notice, Text, Time } from '#lib/ui/index.ts';
  import { linkableQuery } from './api';
  import { RANGES } from './options';

  type Result = Api.BacktestResult & { rows: Row[] };

  let { text }: { text: string } = $props();

  const SHOWN = 5;
  let from = $state('-1d');
  let last = $state.raw<{ text: string; from: string; results: Result[] }>();

  const backtest = action(async () => {
    const tested = { text, from };
    last = undefined;
    last = { ...tested, ...(await api.post<{ results: Result[] }>('/v1/backtest', { ...tested, limit: SHOWN })) };
  });
</script>

<Card title="Backtest">
  <p class="muted">Shows what the rule would have found in stored events. It opens no incidents and notifies nobody.</p>
  <div class="row controls">
    <Field label="Time range" bind:value={from} options={RANGES} />
    <button type="button" class="button" aria-disabled={backtest.busy} onclick={backtest.run}>
      {backtest.busy ? 'Running…' : 'Run backtest'}
    </button>
  </div>
  <ErrorMessage error={backtest.error} />
  <div class="stack" role="status">
    {#if last}
      {const { results, from: tested } = $derived(last)}
      {#if last.text !== text || tested !== from}
        <Notice>The rule or the time range has changed since this backtest.</Notice>
      {/if}
      {#each results as { rule, events, complete, query, rows, incidents }, at (at)}
        <h3>
          {#if results.length > 1}{rule}:{/if}
          {plural(events, 'matching event')}{incidents ? `, ${plural(incidents.length, 'incident')}` : ''}
        </h3>
        {#if !complete}
          <Notice tone="warn">Incomplete: a node is missing, or there are too many events for this time range.</Notice>
        {/if}
        {#if incidents?.length}
          <ul>
            {#each incidents.slice(-SHOWN).reverse() as { group, from, count }, index (index)}
              <li>
                <Time value={from} />: {plural(count, 'event')}
                <span class="mono muted"><Text text={describeLabels(Object.entries(group))} /></span>
              </li>
            {/each}
            {#if incidents.length > SHOWN}<li>and {incidents.length - SHOWN} earlier</li>{/if}
          </ul>
        {/if}
        {#if rows.length}
          {const q = $derived(linkableQuery(query))}
          <div class="events"><EventLines {rows} query={q} /></div>
          {#if q}<a class="link" href={href('/search', { q, from: tested, to: 'now' })}>Open in Search</a>
          {:else if query}<p class="note">The rule’s filter is too long to open in Search.</p>{/if}
        {:else}
          <p>Try a longer time range, or check the field names and values in Search.</p>
        {/if}
      {/each}
    {/if}
  </div>
</Card>

<style>
  .controls {
    align-items: end;
  }
  .events {
    margin-inline: calc(-1 * var(--s4));
    border-block: 1px solid var(--line);
  }
  h3,
  li {
    overflow-wrap: anywhere;
  }
</style>
