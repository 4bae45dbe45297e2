<!-- A panel with PromQL or LogQL queries. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { loadMetrics } from '#lib/metrics/load.ts';
  import MetricResult from '#lib/metrics/MetricResult.svelte';
  import { reduceAnswer } from '#lib/metrics/series.ts';
  import { exploreHref } from '#lib/metrics/url.ts';
  import { envelopeOf, panelWarnings } from '#lib/metrics/warnings.ts';
  import type { Envelope } from '#lib/search/query.ts';
  import ResultTable from '#lib/search/ResultTable.svelte';
  import Warnings from '#lib/metrics/Warnings.svelte';
  import { LINES_MAX } from '#lib/metrics/loki.ts';
  import { alertOf } from './alert';
  import HeatMapPanel from './HeatMapPanel.svelte';
  import LogList from './LogList.svelte';
  import PanelCard from './PanelCard.svelte';
  import { isOverTime, type MetricPanel } from './schema';
  import { expandText, type Context } from './variables';
  import { delayRefresh } from './view.svelte';

  interface Props {
    panel: MetricPanel;
    context: Context;
    onanswer?: (answer: Envelope | undefined) => void;
    controls?: Snippet;
  }
  let { panel, context, onanswer, controls }: Props = $props();

  /** A cell of a heat map is this many times as wide as a step of a line. */
  const CELL_STEPS = 4;

  let element: HTMLElement;

  // The old result stays visible during a refresh, so it is drawn with the panel that it was fetched for.
  const result = resource(async (signal) => {
    const asked = panel;
    const reduce = isOverTime(asked) ? undefined : asked.reduce;
    const instant = !isOverTime(asked) && !reduce;
    const request = {
      queries: asked.queries,
      context,
      instant,
      width: element.clientWidth / (asked.type === 'heatmap' ? CELL_STEPS : 1),
      loki: asked.class === 'loki',
    };
    const answer = await delayRefresh(loadMetrics(request, signal));
    return { panel: asked, answer: reduce ? reduceAnswer(answer, reduce) : answer };
  });

  $effect(() => {
    onanswer?.(result.data && !result.error ? envelopeOf(result.data.answer) : undefined);
    return () => onanswer?.(undefined);
  });
</script>

<div bind:this={element}>
  <PanelCard
    title={expandText(panel.title, context)}
    description={expandText(panel.description ?? '', context)}
    alert={{
      language: panel.class === 'loki' ? 'logql' : 'promql',
      ...alertOf(panel, context, result.data?.answer.series ?? []),
    }}
    {result}
    isComplete={({ answer }) => envelopeOf(answer).complete}
    isChart={isOverTime(panel) || panel.type === 'bar'}
    link={panel.class === 'loki'
      ? undefined
      : { label: 'Open in Metrics', icon: 'chart', href: exploreHref(panel, context) }}
    {controls}
  >
    {#snippet children({ panel: shown, answer }, asTable, room)}
      {const label = $derived(expandText(shown.title, context))}
      {#if answer.lines?.length}
        <Warnings warnings={panelWarnings(answer.warnings)} />
        {#if shown.type === 'table'}<ResultTable rows={answer.lines} label="{label}: table" />
        {:else}<LogList rows={answer.lines} {label} />{/if}
        {#if answer.lines.length >= LINES_MAX}<p class="note">The newest {LINES_MAX} lines.</p>{/if}
      {:else if shown.type === 'heatmap' && !asTable}
        <Warnings warnings={panelWarnings(answer.warnings)} />
        <HeatMapPanel {label} panel={shown} {answer} {room} />
      {:else}
        {const type = $derived(asTable || shown.type === 'logs' ? 'table' : shown.type)}
        <MetricResult {label} {type} unit={shown.unit} display={shown} {answer} {room} brief />
      {/if}
    {/snippet}
  </PanelCard>
</div>

<style>
  div {
    display: grid;
    grid-template: minmax(0, 1fr) / minmax(0, 1fr);
  }
  p {
    padding: var(--s2) var(--s4);
  }
</style>
