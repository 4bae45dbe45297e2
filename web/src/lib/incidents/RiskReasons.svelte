<!-- How a risk score comes about: the points of each incident, and the weight of the asset. -->
<script lang="ts">
  import type * as Api from '#lib/api/types.ts';
  import { assetHref } from '#lib/assets/api.ts';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { Text } from '#lib/ui/index.ts';
  import { incidentPath, type Risk } from './api';

  let { risk, reasons }: { risk: Risk; reasons: Api.RiskReasons } = $props();

  const others = $derived(risk.incidents - reasons.parts.length);
  const otherPoints = $derived(reasons.parts.reduce((rest, { points }) => rest - points, reasons.points));
</script>

<ul aria-label="Reasons for the score of {risk.value}">
  {#each reasons.parts as part (part.incident)}
    <li>
      <strong>+ {part.points.toFixed(1)}</strong>
      <span>
        <a href={href(incidentPath(part.incident))}><Text text={part.title} /></a>: {part.severity} severity,
        {part.confidence == null ? 'no confidence stated' : `${part.confidence}% confidence`}
      </span>
    </li>
  {/each}
  {#if others > 0}
    <li><strong>+ {Math.max(0, otherPoints).toFixed(1)}</strong>{plural(others, 'further incident')}</li>
  {/if}
  <li>
    <strong>× {reasons.weight}</strong>
    <span>
      {#if reasons.asset}
        <a href={assetHref(reasons.asset)}><Text text={reasons.asset.name} /></a>: criticality
        {reasons.asset.criticality ?? 'not set'}
      {:else}
        Not among the assets
      {/if}
    </span>
  </li>
  <li>
    <strong>= {risk.score}</strong>
    {reasons.points * reasons.weight > 100 ? 'No score exceeds 100.' : ''}
  </li>
</ul>

<style>
  li {
    display: grid;
    grid-template-columns: 8ch minmax(0, 1fr);
    align-items: baseline;
  }
  strong {
    color: var(--text);
    font-variant-numeric: tabular-nums;
  }
</style>
