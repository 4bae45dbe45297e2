<!-- Hosts, users and other entities, ranked by the incidents that name them. -->
<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber } from '#lib/format.ts';
  import type { Risk } from '#lib/incidents/api.ts';
  import FilterBar from '#lib/incidents/FilterBar.svelte';
  import FilterField from '#lib/incidents/FilterField.svelte';
  import IncidentSeverity from '#lib/incidents/IncidentSeverity.svelte';
  import { matcher } from '#lib/incidents/labels.ts';
  import Pager from '#lib/incidents/Pager.svelte';
  import RiskReasons from '#lib/incidents/RiskReasons.svelte';
  import { href } from '#lib/nav.ts';
  import { Card, Empty, Loaded, Page, Table, Text, Time } from '#lib/ui/index.ts';

  const LIMIT = 1000;
  const COLUMNS = [
    'Entity',
    'Type',
    'Score',
    'Top severity',
    { label: 'Incidents', numeric: true },
    { label: 'ATT&CK tactics', numeric: true },
    'Last event',
    { label: 'Reasons', hidden: true },
  ];

  const risks = resource(
    async (signal) => (await api.get<Api.Risks>('/v1/risks', { params: { limit: LIMIT }, signal })).risks,
    { live: ['incidents'] },
  );
  const types = $derived([
    { value: '', label: 'All' },
    ...[...new Set(risks.data?.map((risk) => risk.label))].sort().map((label) => ({ value: label, label })),
  ]);

  const keyOf = (risk: Risk) => matcher(risk.label, risk.value);
  const explained = new SvelteSet<string>();

  function matches({ label, value }: Risk): boolean {
    const params = page.url.searchParams;
    return (
      (params.get('type') ?? label) === label && value.toLowerCase().includes(params.get('q')?.toLowerCase() ?? '')
    );
  }
</script>

<Page title="Risk">
  {#snippet status()}
    <span class="prose">
      Scores from 0 to 100, based on the incidents of the last 30 days, including resolved ones. The most severe
      incident counts most. The rule's confidence and the asset's criticality weigh the score.
    </span>
  {/snippet}
  <Loaded resource={risks}>
    {#snippet children(all)}
      {const found = $derived(all.filter(matches))}
      <FilterBar>
        <FilterField name="q" label="Filter" placeholder="Host, user or other value" />
        <FilterField name="type" label="Type" options={types} />
      </FilterBar>
      <Card title={all.length < LIMIT ? 'Highest risk first' : `The ${formatNumber(LIMIT)} highest scores`} flush>
        {#if found.length}
          <Pager items={found}>
            {#snippet children(rows)}
              <Table
                label="Risk scores"
                columns={COLUMNS}
                {rows}
                key={keyOf}
                hasDetail={(risk) => explained.has(keyOf(risk))}
              >
                {#snippet row(risk)}
                  <th scope="row">
                    <a class="link" href={href('/incidents', { label: keyOf(risk), state: 'all' })}>
                      <span class="sr-only">Incidents of {risk.label}</span>
                      <Text text={risk.value} />
                    </a>
                  </th>
                  <td class="mono">{risk.label}</td>
                  <td>
                    <span class="score">
                      <strong>{risk.score}</strong>
                      <svg viewBox="0 0 100 6" aria-hidden="true">
                        <rect class="track" width="100" height="6" rx="3" />
                        <rect width={risk.score} height="6" rx="3" />
                      </svg>
                    </span>
                  </td>
                  <td><IncidentSeverity severity={risk.worst} /></td>
                  <td class="num">{formatNumber(risk.incidents)}</td>
                  <td class="num">{risk.tactics}</td>
                  <td><Time value={risk.last} format="ago" /></td>
                  <td>
                    <button
                      type="button"
                      class="button ghost"
                      aria-expanded={explained.has(keyOf(risk))}
                      onclick={() => explained.delete(keyOf(risk)) || explained.add(keyOf(risk))}
                    >
                      Why {risk.score}?
                    </button>
                  </td>
                {/snippet}
                {#snippet detail(risk)}
                  {#if risk.reasons}<RiskReasons {risk} reasons={risk.reasons} />{/if}
                {/snippet}
              </Table>
            {/snippet}
          </Pager>
        {:else if all.length}
          <Empty title="No entity matches these filters">
            <a href={href('/risk')}>Clear the filters</a> to see all.
          </Empty>
        {:else}
          <Empty title="No risk scores yet">
            A host gets a score once an incident names it. To score users, group a <a href={href('/rules')}>rule</a> by the
            user field.
          </Empty>
        {/if}
      </Card>
    {/snippet}
  </Loaded>
</Page>

<style>
  a {
    overflow-wrap: anywhere;
  }
  .score {
    display: inline-grid;
    grid-template-columns: 3ch 100px;
    gap: var(--s2);
    align-items: center;
  }
  rect {
    fill: var(--neutral-mark);
    stroke: none;
  }
  .track {
    fill: var(--line);
  }
  @media (max-width: 1000px) {
    .score {
      display: inline;
    }
    svg {
      display: none;
    }
  }
</style>
