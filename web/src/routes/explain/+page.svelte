<!-- Explains the events of a query, or whatever went wrong in a time range. -->
<script lang="ts">
  import { page } from '$app/state';
  import ExplainCard from '#lib/explain/ExplainCard.svelte';
  import { href, setParams } from '#lib/nav.ts';
  import { absoluteRange } from '#lib/search/url.ts';
  import { resolveRange } from '#lib/time-range.ts';
  import { Field, Page } from '#lib/ui/index.ts';
  import TimeRangePicker from '#lib/ui/TimeRangePicker.svelte';

  const DAY_MS = 86_400_000;
  const BASELINES = [
    { value: '', label: 'The time just before' },
    { value: '1', label: 'A day earlier' },
    { value: '7', label: 'A week earlier' },
  ];

  const param = (name: string) => page.url.searchParams.get(name) ?? '';
  const q = $derived(param('q'));
  const range = $derived({ from: param('from') || '-15m', to: param('to') || 'now' });
  const baseline = $derived.by(() => {
    const shift = Number(BASELINES.find(({ value }) => value === param('days'))?.value) * DAY_MS;
    const resolved = resolveRange(range);
    return shift && resolved ? absoluteRange(resolved.from - shift, resolved.to - shift) : undefined;
  });

  let typed = $derived(q);
  let days = $derived(param('days'));

  function submit(event: SubmitEvent) {
    event.preventDefault();
    void setParams({ q: typed.trim(), days });
  }
</script>

<Page title="Explain">
  {#snippet actions()}
    <a class="button" href={href('/search', { q, ...range })}>Open in Search</a>
    <TimeRangePicker {range} onchange={(chosen) => setParams({ ...chosen })} />
  {/snippet}
  <form onsubmit={submit}>
    <div class="filter">
      <Field label="Events that show the problem (optional)" placeholder="level:error" mono bind:value={typed} />
    </div>
    <Field label="Compare with" options={BASELINES} bind:value={days} />
    <button class="button primary">Explain</button>
  </form>
  <ExplainCard request={{ q, ...range, baseline_from: baseline?.from, baseline_to: baseline?.to }} />
</Page>

<style>
  form {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s3);
    align-items: end;
  }
  .filter {
    flex: 1 1 20rem;
  }
</style>
