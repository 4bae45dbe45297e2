<!-- The rule list. It filters in the browser and renders one page, so thousands of rules stay fast. -->
<script lang="ts">
  import { SvelteSet } from 'svelte/reactivity';
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { capitalize, formatNumber, plural } from '#lib/format.ts';
  import { listIncidents, SEVERITIES } from '#lib/incidents/api.ts';
  import FilterBar from '#lib/incidents/FilterBar.svelte';
  import FilterField from '#lib/incidents/FilterField.svelte';
  import Pager from '#lib/incidents/Pager.svelte';
  import { href } from '#lib/nav.ts';
  import { ruleIdOf } from '#lib/rules/api.ts';
  import BulkSwitch from '#lib/rules/BulkSwitch.svelte';
  import { filterRules, needsAttention, STATES, tacticOptions } from '#lib/rules/filter.ts';
  import ImportDialog from '#lib/rules/ImportDialog.svelte';
  import RuleTable from '#lib/rules/RuleTable.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Empty, Loaded, Page } from '#lib/ui/index.ts';

  const ANY = { value: '', label: 'All' };
  const LEVELS = [ANY, ...SEVERITIES.map((value) => ({ value, label: capitalize(value) }))];
  const collator = new Intl.Collator('en');

  const selected = new SvelteSet<string>();
  const rules = resource(
    async (signal) => {
      const list = await api.get<Api.RuleList>('/v1/rules', { signal });
      return list.rules.sort((a, b) => collator.compare(a.title, b.title));
    },
    { live: ['rules'] },
  );
  // Not live: the list is sorted by last match, and rows must not move while somebody reaches for a button.
  const incidents = resource((signal) => listIncidents({ limit: 2000 }, signal));

  const matched = $derived.by(() => {
    const times = (incidents.data?.incidents ?? []).map(
      (incident) => [ruleIdOf(incident), Date.parse(incident.to)] as const,
    );
    return new Map(times.sort((a, b) => a[1] - b[1]));
  });
  const noMatch = $derived(!incidents.data ? 'Unknown' : incidents.data.more ? 'None recently' : 'None');
  const sorted = $derived(
    (rules.data ?? []).toSorted(
      (a, b) =>
        Number(needsAttention(b)) - Number(needsAttention(a)) || (matched.get(b.id) ?? 0) - (matched.get(a.id) ?? 0),
    ),
  );
  const found = $derived(filterRules(sorted, page.url.searchParams));
  const tactics = $derived(tacticOptions(rules.data ?? []));
</script>

<Page title="Rules">
  {#snippet status()}
    {#if !session.can('operate')}<span class="muted">Changing rules requires the operator role.</span>{/if}
  {/snippet}
  {#snippet actions()}
    {#if session.can('operate')}
      <ImportDialog existing={rules.data ?? []} onchange={rules.reload} />
      <a class="button primary" href={href('/rules/new')}>New rule</a>
    {/if}
  {/snippet}
  <Loaded resource={rules}>
    {#snippet children(all)}
      {#if all.length}
        <FilterBar>
          <FilterField name="q" label="Filter" placeholder="Title, ID or tag" />
          <FilterField name="state" label="State" options={STATES} />
          <FilterField name="severity" label="Severity" options={LEVELS} />
          {#if tactics.length}<FilterField name="tactic" label="ATT&CK tactic" options={[ANY, ...tactics]} />{/if}
        </FilterBar>
      {/if}
      {const enabled = $derived(found.filter(({ state }) => state === 'active').length)}
      <Card title="{plural(found.length, 'rule')}, {formatNumber(enabled)} active" flush>
        {#snippet actions()}{#if session.can('operate')}<BulkSwitch
              rules={found}
              {selected}
              onchange={rules.reload}
            />{/if}{/snippet}
        {#if found.length}
          <Pager items={found}>
            {#snippet children(shown)}
              <RuleTable
                rules={shown}
                {selected}
                lastMatch={(id) => matched.get(id) ?? noMatch}
                onchange={rules.reload}
              />
            {/snippet}
          </Pager>
        {:else if page.url.search}
          <Empty title="No rule matches these filters">
            <a href={href('/rules')}>Clear the filters</a> to see all.
          </Empty>
        {:else}
          <Empty title="No rules yet">
            A rule opens an incident when new events match it. Create one from a query, or import Sigma or Prometheus
            rules.
          </Empty>
        {/if}
      </Card>
    {/snippet}
  </Loaded>
</Page>
