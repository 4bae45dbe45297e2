<!-- Uptime checks and heartbeats: all of them, or with `id` one. -->
<script lang="ts">
  import { page } from '$app/state';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { KIND, listChecks, REFRESH_MS } from '#lib/checks/api.ts';
  import CheckDetails from '#lib/checks/CheckDetails.svelte';
  import CheckList from '#lib/checks/CheckList.svelte';
  import CheckState from '#lib/checks/CheckState.svelte';
  import { deleteDocument, getDocument, switchDocument } from '#lib/documents/api.ts';
  import { DELEGATE_CHECKS } from '#lib/fleet/file-changes.ts';
  import FileChange from '#lib/fleet/FileChange.svelte';
  import { sentence } from '#lib/format.ts';
  import { href, navigate, setParams } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { confirm, ErrorMessage, Loaded, Notice, Page, Tabs } from '#lib/ui/index.ts';

  const PERIODS = ['1', '7', '30', '90'].map((id) => ({ id, label: id === '1' ? '24 hours' : `${id} days` }));

  const id = $derived(page.url.searchParams.get('id') ?? undefined);
  const days = $derived(page.url.searchParams.get('days') ?? '1');
  const list = resource((signal) => listChecks(Number(days), id, signal), { live: ['documents'], everyMs: REFRESH_MS });
  const open = $derived(list.data?.checks.find((check) => check.id === id));

  const change = action(async (request: () => Promise<unknown>) => {
    await request();
    await list.reload();
  });

  async function remove(id: string) {
    const message = 'Its open incident ends, and status pages that use it can no longer show its state.';
    const question = { title: `Delete ${id}?`, message, action: 'Delete', danger: true };
    if (!(await confirm(question))) return;
    await change.run(async () => {
      await deleteDocument(KIND, await getDocument(KIND, id));
      await navigate('/checks');
    });
  }
</script>

<Page title={open?.name ?? 'Checks'} kind={open && 'Check'}>
  {#snippet status()}{#if open}<CheckState state={open.state} />{/if}{/snippet}
  {#snippet actions()}
    {#if id}<a class="link" href={href('/checks')}>All checks</a>{/if}
    {#if session.can('operateAll') && open}
      {const { id, state } = $derived(open)}
      {const verb = $derived(state === 'paused' ? 'activate' : 'deactivate')}
      <a class="button" href={href('/checks/edit', { id })}>Edit</a>
      <button type="button" class="button" onclick={() => change.run(() => switchDocument(KIND, id, verb))}>
        {state === 'paused' ? 'Resume' : 'Pause'}
      </button>
      <button type="button" class="button danger" onclick={() => remove(id)}>Delete</button>
    {:else if session.can('operateAll') && !id}
      <a class="button primary" href={href('/checks/edit')}>New check</a>
    {/if}
  {/snippet}
  <ErrorMessage error={change.error} />
  <Loaded resource={list}>
    {#snippet children(data)}
      {#each data.warnings as warning (warning)}<Notice tone="warn">{sentence(warning)}</Notice>{/each}
      {#if !data.probes && !id}
        <Notice>
          <p><strong>This node only takes heartbeats, until you let it probe public addresses.</strong></p>
          <FileChange {...DELEGATE_CHECKS} ondone={list.reload} />
        </Notice>
      {/if}
      {#if data.checks.length}
        <Tabs label="Period" tabs={PERIODS} value={days} onchange={(days) => setParams({ days })} />
      {/if}
      {#if open}
        {#key open.id}<CheckDetails check={open} from={data.from} to={data.to} />{/key}
      {:else if !id}
        <CheckList list={data} />
      {/if}
    {/snippet}
  </Loaded>
</Page>
