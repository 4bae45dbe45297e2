<!-- The histogram as a table; each interval is a button that zooms in. -->
<script lang="ts">
  import { formatNumber } from '#lib/format.ts';
  import { zoneName } from '#lib/time-zone.ts';
  import { timeLabels, type Bucket } from './buckets';

  let { buckets, onzoom }: { buckets: Bucket[]; onzoom: (bucket: Bucket) => void } = $props();

  const label = $derived(timeLabels(buckets));
</script>

<div data-dense>
  <table>
    <caption class="sr-only">Events over time, newest first, without empty intervals</caption>
    <thead>
      <tr>
        <th scope="col">Time ({zoneName()})</th>
        {#each ['Events', 'Errors', 'Warnings'] as name (name)}<th scope="col" class="num">{name}</th>{/each}
      </tr>
    </thead>
    <tbody>
      {#each buckets.filter(({ total }) => total).reverse() as bucket (bucket.from)}
        <tr>
          <th scope="row">
            <button type="button" onclick={() => onzoom(bucket)}>
              <span class="sr-only">Zoom in to</span>
              {label(bucket.from)} – {label(bucket.to)}
            </button>
          </th>
          {#each [bucket.total, bucket.errors, bucket.warnings] as count, at (at)}<td class="num">
              {formatNumber(count)}
            </td>{/each}
        </tr>
      {/each}
    </tbody>
  </table>
</div>

<style>
  div {
    position: relative;
    max-height: 12rem;
    overflow: auto;
  }
  table {
    width: min(100%, 36rem);
    border-collapse: collapse;
    font-size: var(--size-note);
  }
  th,
  td {
    padding: 0 var(--s1);
  }
  th {
    color: var(--text-2);
    font-weight: 400;
  }
  th:not(.num) {
    text-align: start;
  }
  tbody tr {
    border-top: 1px solid var(--line);
  }
  button {
    min-height: var(--row);
    padding: 0;
    border: 0;
    background: none;
    color: var(--accent);
    text-align: start;
    text-decoration: underline;
    cursor: pointer;
  }
</style>
