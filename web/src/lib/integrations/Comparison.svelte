<!-- The events about which a model's candidate disagrees with its active version. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { ModelComparison } from '#lib/api/types.ts';
  import { formatNumber, plural, sentence } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { Card, Empty, Field, Loaded, Notice, Table, Time } from '#lib/ui/index.ts';

  const PERIODS = [
    { value: '-1h', label: 'Last hour' },
    { value: '-24h', label: 'Last 24 hours' },
    { value: '-7d', label: 'Last 7 days' },
  ];

  let { name, path }: { name: string; path: string } = $props();

  let from = $state('-24h');
  let threshold = $state('0.5');
  const comparison = resource((signal) =>
    api.get<ModelComparison>(`${path}/comparison`, { params: { from, threshold }, signal }),
  );
</script>

<Card title="Comparison of {name}">
  <div class="row">
    <Field label="Period" options={PERIODS} bind:value={from} />
    <Field label="Threshold" type="number" step="any" bind:value={threshold} />
  </div>
  <Loaded resource={comparison}>
    {#snippet children(result)}
      {#each result.warnings as warning, index (index)}<Notice tone="warn">{sentence(warning)}</Notice>{/each}
      {#if result.unscored}
        <Notice tone="warn">Not compared, for lack of a score: {plural(result.unscored, 'event')}.</Notice>
      {/if}
      {#if result.compared}
        {const disagreements = $derived(formatNumber(result.only_active + result.only_candidate))}
        <p>
          The versions disagree about {disagreements} of {plural(result.compared, 'event')}. The candidate lifts
          {plural(result.only_candidate, 'event')} to the threshold or above, and lowers {plural(
            result.only_active,
            'event',
          )} below it. The scores differ by {formatNumber(result.mean_difference ?? 0)} on average, and by {formatNumber(
            result.max_difference ?? 0,
          )} at most.
        </p>
      {:else}
        <Empty title="Nothing to compare yet">No event of this period has a score of both versions.</Empty>
      {/if}
      {#if result.examples.length}
        <Table
          label="Largest disagreements"
          columns={['Time', `Active (${result.active})`, `Candidate (${result.candidate})`, 'Message']}
          rows={result.examples}
        >
          {#snippet row(event)}
            <th scope="row"><Time value={event.time} /></th>
            <td>{formatNumber(event.active)}</td>
            <td>{formatNumber(event.candidate)}</td>
            <td>{event.message}</td>
          {/snippet}
        </Table>
        <a class="link" href={href('/search', { q: result.query, from })}>Open all in Search</a>
      {/if}
    {/snippet}
  </Loaded>
</Card>
