<!-- What a drafted rule measures, drawn from stored events with its threshold. It warns of fields that no event has. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { loadResult } from '#lib/dashboards/load.ts';
  import PanelResult from '#lib/dashboards/PanelResult.svelte';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import { runQuery } from '#lib/search/query.ts';
  import { fieldName, withPipe } from '#lib/search/vql.ts';
  import { parseDuration } from '#lib/time-range.ts';
  import { Card, Notice } from '#lib/ui/index.ts';
  import { describeMeasure, groupFields, learns, needsField, type Draft } from './draft';

  let { draft }: { draft: Draft } = $props();

  const WINDOWS_SHOWN = 60;
  const NANOSECONDS_PER_MS = 1e6;

  function callOf(asked: Draft): string {
    const { measure, field } = asked;
    if (!needsField(asked)) return `${measure}()`;
    if (measure.startsWith('p')) return `quantile(${Number(measure.slice(1)) / 100}, ${fieldName(field.trim())})`;
    return `${measure === 'different' ? 'count_uniq' : measure}(${fieldName(field.trim())})`;
  }

  function pipesOf(asked: Draft): string {
    const bucket = `_time:${asked.window}`;
    if (asked.measure === 'mix') return `stats by (${bucket}, ${fieldName(asked.field.trim())}) count() as events`;
    const keys = [bucket, ...groupFields(asked).map(fieldName)].join(', ');
    const column = fieldName(describeMeasure(asked));
    const stats = `stats by (${keys}) ${callOf(asked)} as ${column}`;
    return learns(asked) ? `${stats} | anomaly ${column}` : stats;
  }

  // The other values do not change the query.
  const settled = debounced(() =>
    JSON.stringify({ ...draft, title: '', level: '', operator: learns(draft) ? 'anomaly' : '', threshold: '' }),
  );
  const preview = resource(async (signal) => {
    const asked: Draft = JSON.parse(settled.value);
    const groups = groupFields(asked);
    const from = `-${(WINDOWS_SHOWN * (parseDuration(asked.window) ?? 0)) / 1000}s`;
    const q = withPipe(asked.query, pipesOf(asked));
    const result = await loadResult({ q, from }, { type: 'line' }, signal);
    const absent: string[] = [];
    for (const field of needsField(asked) ? [asked.field.trim(), ...groups] : groups) {
      const { rows } = await runQuery({ q: `${fieldName(field)}:*`, limit: 1 }, signal);
      if (rows.length === 0) absent.push(field);
    }
    return { result, absent };
  });

  const critical = $derived.by(() => {
    if (learns(draft)) return undefined;
    const duration = parseDuration(draft.threshold);
    const value = duration === undefined ? Number(draft.threshold || NaN) : duration * NANOSECONDS_PER_MS;
    return Number.isFinite(value) ? value : undefined;
  });
  const isDuration = $derived([...(preview.data?.result.columns.units?.values() ?? [])].includes('nanoseconds'));
</script>

<Card title="The last {WINDOWS_SHOWN} windows" flush>
  {#if preview.data}
    {#each preview.data.absent as field, index (index)}
      <Notice tone="warn">
        No stored event has the field <code>{field}</code>. A rule cannot use fields that a pipe such as
        <code>extract</code> makes: parse them in the source.
      </Notice>
    {/each}
    {#if !learns(draft) && draft.threshold && isDuration !== (parseDuration(draft.threshold) !== undefined) && preview.data.result.answer.rows.length > 0}
      <Notice tone="warn">
        {isDuration
          ? 'The values are durations, so give the threshold a unit, as in 500ms.'
          : 'The values are plain numbers, so write the threshold without a unit of time.'}
      </Notice>
    {/if}
    <PanelResult panel={{ title: 'Preview', type: 'line', thresholds: { critical } }} result={preview.data.result} />
  {:else}
    <p class="loading muted" aria-busy={preview.loading}>
      {preview.error ? `There is no preview: ${preview.error.message}` : 'Loading…'}
    </p>
  {/if}
</Card>
