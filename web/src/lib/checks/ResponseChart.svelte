<!-- The response times of a check from each site, or the durations of a job. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { loadMetrics } from '#lib/metrics/load.ts';
  import MetricResult from '#lib/metrics/MetricResult.svelte';
  import { quote } from '#lib/metrics/promql.ts';
  import { href } from '#lib/nav.ts';
  import CreateAlert from '#lib/rules/CreateAlert.svelte';
  import { Card, Loaded } from '#lib/ui/index.ts';

  let { id, title, spanMs }: { id: string; title: string; spanMs: number } = $props();

  let element: HTMLElement;
  const query = $derived(`max by (site) (probe_duration_seconds{job="checks", check=${quote(id)}})`);
  const graph = resource(
    (signal) => {
      const context = { from: Date.now() - spanMs, to: Date.now(), bindings: [] };
      const queries = [{ query, legend: '{{site}}' }];
      return loadMetrics({ queries, context, instant: false, width: element.clientWidth }, signal);
    },
    { everyMs: 10_000 },
  );
</script>

<div bind:this={element}>
  <Card {title} flush>
    {#snippet actions()}
      <CreateAlert language="promql" {query} title="{id} is slow" unit="seconds" />
      <a class="link" href={href('/explore', { q: query })}>Open in Metrics</a>
    {/snippet}
    <Loaded resource={graph}>
      {#snippet children(answer)}
        <MetricResult {answer} label={title} type="line" unit="seconds" height={200} />
      {/snippet}
    </Loaded>
  </Card>
</div>
