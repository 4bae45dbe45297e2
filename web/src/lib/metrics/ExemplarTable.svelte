<!-- All exemplars of a chart, the largest first, each with a link to its trace. -->
<script lang="ts">
  import { zoneName } from '#lib/time-zone.ts';
  import { formatValue, type Unit } from '#lib/dashboards/units.ts';
  import { plural } from '#lib/format.ts';
  import Disclosure from '#lib/incidents/Disclosure.svelte';
  import { shortId, traceHref } from '#lib/traces/id.ts';
  import { Table, Time } from '#lib/ui/index.ts';
  import type { Exemplar } from './exemplars';

  let { exemplars, unit }: { exemplars: Exemplar[]; unit: Unit } = $props();

  const columns = $derived(['Trace', `Time (${zoneName()})`, { label: 'Value', numeric: true }]);
  let limit = $state(10);
</script>

<Disclosure summary={plural(exemplars.length, 'exemplar links to a trace', 'exemplars link to traces')}>
  <Table label="Exemplars" {columns} rows={exemplars.slice(0, limit)}>
    {#snippet row(exemplar)}
      <td><a class="link mono" href={traceHref(exemplar)}>{shortId(exemplar.traceId)}</a></td>
      <td><Time value={exemplar.time} /></td>
      <td>{formatValue(exemplar.value, exemplar.isOnAxis ? unit : 'none')}</td>
    {/snippet}
  </Table>
  {#if exemplars.length > limit}
    <button class="button" type="button" onclick={() => (limit += 100)}>Show more exemplars</button>
  {/if}
</Disclosure>
