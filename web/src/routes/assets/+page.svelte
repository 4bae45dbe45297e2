<!-- The inventory of hosts, users and services. The node filters and pages it, since it can be large. -->
<script lang="ts">
  import { page } from '$app/state';
  import { download } from '#lib/api/download.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { CRITICALITIES, KINDS, listAssets } from '#lib/assets/api.ts';
  import AssetDialog from '#lib/assets/AssetDialog.svelte';
  import AssetOwner from '#lib/assets/AssetOwner.svelte';
  import ImportDialog from '#lib/assets/ImportDialog.svelte';
  import { capitalize, formatNumber, plural } from '#lib/format.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import FilterBar from '#lib/incidents/FilterBar.svelte';
  import FilterField from '#lib/incidents/FilterField.svelte';
  import IncidentSeverity from '#lib/incidents/IncidentSeverity.svelte';
  import { matcher } from '#lib/incidents/labels.ts';
  import PageButtons, { PAGE_SIZE, pageStart } from '#lib/incidents/PageButtons.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Empty, Icon, Loaded, Notice, Page, Table, Text, toast } from '#lib/ui/index.ts';

  const COLUMNS = ['Name', 'Kind', 'Criticality', 'Owner', 'Aliases', 'Tags', { label: 'Actions', hidden: true }];
  const ALL = { value: '', label: 'All' };

  const search = debounced(() => page.url.search);
  const list = resource(
    async (signal) => {
      const params = new URLSearchParams(search.value);
      const [q, kind, criticality] = ['q', 'kind', 'criticality'].map((name) => params.get(name));
      const load = async (offset: number) => ({
        ...(await listAssets({ q, kind, criticality, offset, limit: PAGE_SIZE }, signal)),
        offset,
      });
      const found = await load(pageStart(params));
      // The page may lie beyond the end since assets were deleted.
      return found.offset && !found.assets.length ? load(pageStart(params, found.matching)) : found;
    },
    { live: ['documents'] },
  );

  let dialog: AssetDialog;
  let importing = $state(false);
</script>

<Page title="Assets">
  {#snippet status()}
    <span class="prose">Incidents show their assets, can go to the owners, and weigh more on critical ones.</span>
  {/snippet}
  {#snippet actions()}
    <button type="button" class="button" onclick={() => download('/v1/assets/export', 'assets.csv').catch(toast.error)}>
      <Icon name="download" />Export
    </button>
    {#if session.can('operate')}
      <button type="button" class="button" onclick={() => (importing = true)}><Icon name="upload" />Import</button>
      <button type="button" class="button primary" onclick={() => dialog.show()}><Icon name="plus" />Add asset</button>
    {/if}
  {/snippet}
  <FilterBar>
    <FilterField name="q" label="Filter" placeholder="Name, address, owner or tag" />
    <FilterField name="kind" label="Kind" options={[ALL, ...KINDS]} />
    <FilterField name="criticality" label="Criticality" options={[ALL, ...CRITICALITIES]} />
  </FilterBar>
  <Loaded resource={list}>
    {#snippet children({ assets, matching, total, complete, offset })}
      {#if !complete}
        <Notice tone="warn">This node cannot read a part of the inventory yet, so assets may be missing.</Notice>
      {/if}
      <Card title={(matching < total ? `${formatNumber(matching)} of ` : '') + plural(total, 'asset')} flush>
        {#if assets.length}
          <Table label="Assets" columns={COLUMNS} rows={assets} key={({ kind, name }) => `${kind} ${name}`}>
            {#snippet row(asset)}
              <th scope="row">
                <a
                  class="link"
                  href={href('/incidents', { label: matcher('asset.involved', asset.name), state: 'all' })}
                >
                  <span class="sr-only">Incidents of</span>
                  <Text text={asset.name} />
                </a>
              </th>
              <td>{capitalize(asset.kind)}</td>
              <td>
                {#if asset.criticality}<IncidentSeverity severity={asset.criticality} />{/if}
              </td>
              <td class="text"><AssetOwner {asset} /></td>
              <td class="text mono">{asset.aliases.join(', ')}</td>
              <td class="text"><Text text={asset.tags.join(', ')} /></td>
              <td>
                {#if session.can('operate')}
                  <button type="button" class="button ghost" onclick={() => dialog.show(asset)}>
                    <Icon name="edit" />Edit<span class="sr-only"> {asset.name}</span>
                  </button>
                {/if}
              </td>
            {/snippet}
          </Table>
          <PageButtons start={offset} count={matching} />
        {:else if total}
          <Empty title="No asset matches these filters">
            <a href={href('/assets')}>Clear the filters</a> to see all.
          </Empty>
        {:else}
          <Empty title="No assets yet">
            Import a CSV file from a spreadsheet or a CMDB, or add hosts, users and services one by one.
          </Empty>
        {/if}
      </Card>
    {/snippet}
  </Loaded>
</Page>
<AssetDialog bind:this={dialog} onchange={list.reload} />
{#if importing}<ImportDialog onclose={() => (importing = false)} onchange={list.reload} />{/if}

<style>
  a,
  .text {
    overflow-wrap: anywhere;
  }
</style>
