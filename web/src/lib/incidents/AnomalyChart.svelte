<!-- The windows that led to an anomaly: what the rule saw, and what it expected. -->
<script lang="ts">
  import { page } from '$app/state';
  import TimeSeries from '#lib/dashboards/TimeSeries.svelte';
  import { capitalize } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { Card } from '#lib/ui/index.ts';
  import { zoomedPeriod } from './alert';
  import type { IncidentDetails } from './api';

  let { anomaly }: { anomaly: NonNullable<IncidentDetails['anomaly']> } = $props();

  const step = $derived(anomaly.window_ms);
  const windows = $derived(anomaly.windows.map((window) => ({ ...window, time: Date.parse(window.from) })));
  const periodOf = (some: { time: number }[]) => ({ from: some[0].time, to: some[some.length - 1].time + step });
  const zoomed = $derived(zoomedPeriod(page.url));
  const range = $derived(zoomed ?? periodOf(windows));
  const shown = $derived(windows.filter(({ time }) => time >= range.from && time < range.to));
  const unusual = $derived(windows.filter((window) => window.anomaly));
  const anomalies = $derived(new Map(unusual.map(({ time, expected }) => [time, expected ?? undefined])));
  const chart = $derived({
    times: shown.map(({ time }) => time),
    series: [
      { name: 'Seen', values: shown.map(({ seen }) => seen ?? undefined), anomalies },
      { name: 'Expected', values: shown.map(({ expected }) => expected ?? undefined) },
    ],
    omitted: 0,
  });
  const marked = $derived(periodOf(unusual));
  const label = $derived(`${capitalize(anomaly.measure)} per window`);
</script>

<Card title={label}>
  {#snippet actions()}
    {#if zoomed}
      <button class="button" type="button" onclick={() => setParams({ from: null, to: null })}>Reset zoom</button>
    {/if}
  {/snippet}
  <TimeSeries {label} {chart} stacked={false} {range} {step} {marked} height={240} />
</Card>
