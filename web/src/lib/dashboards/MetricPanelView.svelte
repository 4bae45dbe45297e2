<!-- A panel with PromQL queries. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { resource } from '$lib/api/resource.svelte';
  import { loadMetrics } from '$lib/metrics/load';
  import MetricResult from '$lib/metrics/MetricResult.svelte';
  import { exploreHref } from '$lib/metrics/url';
  import { envelopeOf } from '$lib/metrics/warnings';
  import type { Envelope } from '$lib/search/query';
  import PanelCard from './PanelCard.svelte';
  import { isOverTime, type MetricPanel } from './schema';
  import type { Context } from './variables';
  import { delayRefresh } from './view.svelte';

  interface Props {
    panel: MetricPanel;
    context: Context;
    onanswer?: (answer: Envelope | undefined) => void;
    controls?: Snippet;
  }
  let { panel, context, onanswer, controls }: Props = $props();

  let element: HTMLElement;

  // The old result stays visible during a refresh, so it is drawn with the panel that it was fetched for.
  const result = resource(async (signal) => {
    const asked = panel;
    const request = { queries: asked.queries, context, instant: !isOverTime(asked), width: element.clientWidth };
    return { panel: asked, answer: await delayRefresh(loadMetrics(request, signal)) };
  });

  $effect(() => {
    onanswer?.(result.data && !result.error ? envelopeOf(result.data.answer) : undefined);
    return () => onanswer?.(undefined);
  });
</script>

<div bind:this={element}>
  <PanelCard
    title={panel.title}
    {result}
    isComplete={({ answer }) => envelopeOf(answer).complete}
    isChart={isOverTime(panel) || panel.type === 'bar'}
    link={{ label: 'Open in Metrics', icon: 'chart', href: exploreHref(panel, context) }}
    {controls}
  >
    {#snippet children({ panel: { title, type, unit }, answer }, asTable)}
      <MetricResult label={title} type={asTable ? 'table' : type} {unit} {answer} brief />
    {/snippet}
  </PanelCard>
</div>

<style>
  div {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
  }
</style>
