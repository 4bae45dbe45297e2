<!-- An alert on stored samples: its series with the threshold, when each would have fired, and who would be told. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatDuration, plural } from '#lib/format.ts';
  import { zoomedPeriod } from '#lib/incidents/alert.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import { describeLabels } from '#lib/incidents/labels.ts';
  import MetricResult from '#lib/metrics/MetricResult.svelte';
  import { setParams } from '#lib/nav.ts';
  import { resolveTime } from '#lib/time-range.ts';
  import { Card, ErrorMessage, Notice, Text, Time } from '#lib/ui/index.ts';
  import type { MetricForm } from './form';
  import { firingsOf, incidentLabels, loadHistory, scheduleOf } from './metric-backtest';
  import { thresholdOf, unitOfDraft, withFixedWindows } from './metric-draft';
  import { RANGES } from './options';
  import Recipients from './Recipients.svelte';
  import { mergeFirings } from './replay';

  let { form, id }: { form: MetricForm; id: string } = $props();

  const PAGE = 5;
  const CHART_HEIGHT = 220;
  const TYPING_MS = 600;

  let from = $state('-1d');
  let shown = $state(PAGE);

  const { draft } = $derived(form);
  const threshold = $derived(draft.operator ? thresholdOf(draft) : undefined);
  const schedule = $derived(scheduleOf(form));
  const { interval, offset, pending } = $derived(schedule);
  const zoomed = $derived(zoomedPeriod(page.url));
  const query = debounced(() => withFixedWindows(draft.query.trim()), TYPING_MS);

  // The samples do not depend on the threshold, so the verdict follows each keystroke without a request.
  const history = resource(async (signal) => {
    if (!query.value) return undefined;
    const period = zoomed ?? { from: resolveTime(from) ?? 0, to: Date.now() };
    return loadHistory(query.value, period, { interval, offset, pending }, signal);
  });
  const answer = $derived(history.data);
  const firings = $derived(answer && firingsOf(answer, draft, schedule));
  /** Those that would have fired come first. */
  const labelSets = $derived([...new Set([...(firings ?? []), ...(answer?.series ?? [])].map(({ labels }) => labels))]);
</script>

<Card title="Backtest" flush>
  {#snippet actions()}
    {#if zoomed}
      <button class="button" type="button" onclick={() => setParams({ from: null, to: null })}>Reset zoom</button>
    {:else}
      <select class="input" aria-label="Time range" bind:value={from}>
        {#each RANGES as { value, label } (value)}<option {value}>{label}</option>{/each}
      </select>
    {/if}
  {/snippet}
  <ErrorMessage error={history.error} retry={history.error?.status === 400 ? undefined : history.reload} />
  {#if answer}
    {const { grid, series, warnings } = $derived(answer)}
    <MetricResult
      label="Preview"
      type="line"
      unit={unitOfDraft(draft)}
      {answer}
      height={CHART_HEIGHT}
      marked={mergeFirings(firings ?? [], grid.to)}
      display={{ thresholds: { critical: threshold } }}
    />
    <div class="stack verdict">
      <h3 aria-live="polite">
        {#if history.outdated}Updating…
        {:else if series.length === 0 && draft.operator}The query finds no series, so the alert could not have fired
        {:else if !firings}Enter a threshold to see when it would have fired
        {:else if firings.length === 0}It would not have fired
        {:else}
          It would have fired {plural(firings.length, 'time')}, for {new Set(firings.map(({ labels }) => labels)).size}
          of {plural(series.length, 'series', 'series')}
        {/if}
      </h3>
      {#if warnings.length > 0}
        <Notice tone="warn">This backtest may be incomplete, for the reason above the chart.</Notice>
      {/if}
      {#if grid.step > interval}
        <Notice>
          This is an estimate from one value every {formatDuration(grid.step)}, but the rule runs every
          {formatDuration(interval)}. Peaks and recoveries in between are missed. Choose a shorter range, or drag across
          the chart, to replay every run.
        </Notice>
      {/if}
      {#if firings?.length}
        <ul aria-label="Times at which it would have fired">
          {#each firings.slice(0, shown) as firing, index (index)}
            {const labels = $derived(Object.entries(firing.labels).filter(([name]) => name !== '__name__'))}
            <li>
              <Time value={firing.from + offset} />,
              {firing.to === undefined ? 'still firing at the end' : `for ${formatDuration(firing.to - firing.from)}`}
              <span class="mono muted"><Text text={describeLabels(labels)} /></span>
            </li>
          {/each}
        </ul>
        {#if firings.length > shown}
          <div>
            <button class="button" type="button" onclick={() => (shown += 10 * PAGE)}>Show earlier ones</button>
          </div>
        {/if}
      {/if}
      {#if series.length > 0}
        <p class="note">
          Based on one value every {formatDuration(grid.step)} since <Time value={answer.firstSample} />.
          {#if threshold !== undefined}The dashed line is the threshold.{/if}
          {#if firings?.length}The alert would have been firing in the red areas.{/if}
        </p>
      {/if}
    </div>
  {:else if !history.error}
    <p class="loading muted" aria-busy={history.loading}>{history.loading ? 'Loading…' : 'Enter a query.'}</p>
  {/if}
</Card>
<Recipients incidents={(labelSets.length > 0 ? labelSets : [{}]).map((labels) => incidentLabels(form, id, labels))} />

<style>
  .verdict {
    padding: var(--s3) var(--s4);
    border-top: 1px solid var(--line);
    overflow-wrap: anywhere;
  }
</style>
