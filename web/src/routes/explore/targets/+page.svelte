<!-- The targets that this node scrapes or stands by for, with those that fail first. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import { formatDuration, formatNumber, plural, sentence } from '#lib/format.ts';
  import FleetButton from '#lib/forms/FleetButton.svelte';
  import FilterBar from '#lib/incidents/FilterBar.svelte';
  import FilterField from '#lib/incidents/FilterField.svelte';
  import Pager from '#lib/incidents/Pager.svelte';
  import { fetchTargets, hasHappened, type Target } from '#lib/metrics/api.ts';
  import { labelName, quote, writeSelector } from '#lib/metrics/promql.ts';
  import { describeLabels } from '#lib/metrics/series.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Empty, Loaded, Page, Status, Table, Time } from '#lib/ui/index.ts';

  /** In the order of the list. */
  const STATES = [
    { value: 'down', label: 'Down', tone: 'bad' },
    { value: 'unknown', label: 'Not scraped yet', tone: 'neutral' },
    { value: 'up', label: 'Up', tone: 'good' },
    { value: 'standby', label: 'Standby', tone: 'info' },
  ] as const;
  const COLUMNS = ['Target', 'Job', 'State', 'Scraped by', 'Last scrape', { label: 'Duration', numeric: true }];

  const targets = resource(async (signal) => (await fetchTargets(signal)).data.activeTargets, { everyMs: 5000 });

  /** A target that no member reaches is down, also on the nodes that stand by. */
  const stateOf = ({ health, standby }: Target) =>
    STATES.find(({ value }) => value === (standby && health !== 'down' ? 'standby' : health)) ?? STATES[1];
  const labelsOf = ({ labels }: Target) => Object.entries(labels);

  const found = $derived.by(() => {
    const text = (page.url.searchParams.get('q') ?? '').toLowerCase();
    const state = page.url.searchParams.get('state');
    const rank = (target: Target) => STATES.indexOf(stateOf(target));
    return (targets.data ?? [])
      .filter((target) => !state || stateOf(target).value === state)
      .filter((target) => `${target.scrapeUrl} ${describeLabels(labelsOf(target))}`.toLowerCase().includes(text))
      .sort(
        (a, b) => rank(a) - rank(b) || `${a.scrapePool} ${a.scrapeUrl}`.localeCompare(`${b.scrapePool} ${b.scrapeUrl}`),
      );
  });
  const down = $derived(found.filter((target) => stateOf(target).value === 'down').length);

  function historyHref(target: Target): string {
    const matchers = labelsOf(target).map(([name, value]) => `${labelName(name)}=${quote(value)}`);
    return href('/explore', { q: writeSelector('up', matchers) });
  }
</script>

<Page title="Scrape targets">
  {#snippet actions()}<FleetButton task="target" onclose={targets.reload} />{/snippet}
  <Loaded resource={targets}>
    {#snippet children(all)}
      {#if all.length === 0}
        <Card>
          <Empty title="{session.node} scrapes no targets">
            A target is an exporter from which a node fetches metrics, as Prometheus does. An administrator can add one.
          </Empty>
        </Card>
      {:else}
        <Remedy problem={found.map(({ lastError }) => lastError).join('\n')} />
        <FilterBar>
          <FilterField name="q" label="Filter" placeholder="Address or label" />
          <FilterField name="state" label="State" options={[{ value: '', label: 'All' }, ...STATES]} />
        </FilterBar>
        <Card title="{plural(found.length, 'target')}, {formatNumber(down)} down" flush>
          {#if found.length === 0}
            <Empty title="No target matches these filters">
              <a href={href('/explore/targets')}>Clear the filters</a> to see all.
            </Empty>
          {:else}
            <Pager items={found}>
              {#snippet children(shown)}
                <Table label="Scrape targets" columns={COLUMNS} rows={shown}>
                  {#snippet row(target)}
                    {const state = $derived(stateOf(target))}
                    {const wasScraped = $derived(hasHappened(target.lastScrape))}
                    <th scope="row"><a class="link" href={historyHref(target)}>{target.scrapeUrl}</a></th>
                    <td class="job">{target.scrapePool}</td>
                    <td><Status tone={state.tone}>{state.label}</Status></td>
                    <td>{target.scrapedBy || '–'}</td>
                    <td>
                      {#if wasScraped}<Time value={target.lastScrape} format="ago" />,{/if}
                      <span class="muted">every {target.scrapeInterval}</span>
                    </td>
                    <td>{wasScraped ? formatDuration(target.lastScrapeDuration * 1000) : '–'}</td>
                  {/snippet}
                  {#snippet detail(target)}
                    {#if target.lastError}<p class="error">{sentence(target.lastError)}</p>{/if}
                    <code>{describeLabels(labelsOf(target))}</code>
                  {/snippet}
                </Table>
              {/snippet}
            </Pager>
          {/if}
        </Card>
      {/if}
    {/snippet}
  </Loaded>
</Page>

<style>
  th,
  .job {
    overflow-wrap: anywhere;
  }
  .error {
    color: var(--bad-text);
  }
</style>
