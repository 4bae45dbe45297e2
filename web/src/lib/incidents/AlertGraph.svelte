<!-- The series behind a metric incident, with its threshold and the time in which it fired. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { loadMetrics } from '#lib/metrics/load.ts';
  import MetricResult from '#lib/metrics/MetricResult.svelte';
  import { guessUnit } from '#lib/metrics/promql.ts';
  import { href, setParams } from '#lib/nav.ts';
  import { absoluteRange } from '#lib/search/url.ts';
  import { Card, Checkbox, Loaded } from '#lib/ui/index.ts';
  import { firingPeriod, isSeriesOf, graphed, surroundings, zoomedPeriod, type Alert } from './alert';
  import type { Incident } from './api';

  let { incident, alert }: { incident: Incident; alert: Alert } = $props();

  const REFRESH_MS = 30_000;
  const CHART_HEIGHT = 240;

  let element: HTMLElement;
  let showsOthers = $state(false);

  // Strings, so that a refresh of the incident loads nothing unless they changed.
  const { from, changed, state: incidentState } = $derived(incident);
  const { expression, threshold } = $derived(graphed(alert.expr));
  const zoomed = $derived(zoomedPeriod(page.url));

  const graph = resource(
    async (signal) => {
      const now = Date.now();
      const firing = firingPeriod({ from, changed, state: incidentState }, now);
      const context = { ...(zoomed ?? surroundings(firing, now)), bindings: [] };
      const queries = [{ query: expression, legend: '' }];
      const answer = await loadMetrics({ queries, context, instant: false, width: element.clientWidth }, signal);
      return { firing, answer };
    },
    { everyMs: REFRESH_MS },
  );
  const range = $derived(graph.data?.answer.range);
  const exploreHref = $derived(href('/explore', { q: expression, ...(range && absoluteRange(range.from, range.to)) }));
</script>

<div bind:this={element}>
  <Card title="Graph" flush>
    {#snippet actions()}
      {#if zoomed}
        <button class="button" type="button" onclick={() => setParams({ from: null, to: null })}>Reset zoom</button>
      {/if}
      <a class="link" href={exploreHref}>Open in Metrics</a>
    {/snippet}
    <p class="expression"><code>{alert.expr}</code></p>
    <Loaded resource={graph}>
      {#snippet children({ firing, answer })}
        {const own = $derived(answer.series.filter(({ labels }) => isSeriesOf(alert, labels)))}
        {const others = $derived(answer.series.length - own.length)}
        <MetricResult
          label="Graph"
          type="line"
          unit={guessUnit(expression)}
          answer={showsOthers || own.length === 0 ? answer : { ...answer, series: own }}
          height={CHART_HEIGHT}
          marked={firing}
          display={{ thresholds: { critical: threshold } }}
        >
          {#snippet empty()}
            <p class="muted">
              This node has no samples for the expression in this time range.
              {#if !alert.file}The Prometheus that sent the alert can forward them with remote write.{/if}
            </p>
          {/snippet}
        </MetricResult>
        {#if answer.series.length > 0}
          <footer>
            <span class="note">
              The alert was active in the red area.
              {#if threshold !== undefined}The dashed line is its threshold.{/if}
              {#if own.length === 0}No series has exactly the alert's labels, so all are shown.{/if}
            </span>
            {#if own.length > 0 && others > 0}
              <Checkbox
                label="Compare with {plural(others, 'other series', 'other series')}"
                bind:checked={showsOthers}
              />
            {/if}
          </footer>
        {/if}
      {/snippet}
    </Loaded>
  </Card>
</div>

<style>
  p {
    padding: var(--s3) var(--s4);
  }
  .expression {
    padding-bottom: 0;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  footer {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    justify-content: space-between;
    gap: 0 var(--s4);
    padding: 0 var(--s4) var(--s3);
  }
</style>
