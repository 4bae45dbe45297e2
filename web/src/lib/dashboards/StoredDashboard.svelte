<!-- A stored dashboard: loads and validates it, and offers to edit, copy, delete or repair it. -->
<script lang="ts">
  import { toApiError } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { documentPath } from '#lib/documents/api.ts';
  import { href, navigate } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Empty, ErrorMessage, Loaded, Notice, Page, Time, confirm, toast } from '#lib/ui/index.ts';
  import Editor from './Editor.svelte';
  import JsonDialog from './JsonDialog.svelte';
  import { copyOf, parseDashboard, type Dashboard } from './schema';
  import { deleteDashboard, loadDashboard, saveDashboard, type Stored } from './store';
  import Viewer from './Viewer.svelte';

  let { id }: { id: string } = $props();

  const stored = resource((signal) => loadDashboard(id, signal), { live: ['dashboards'] });
  // As text, so that a change to another dashboard does not rerun this one's queries.
  const json = $derived(stored.error?.status === 404 ? undefined : JSON.stringify(stored.data?.dashboard));
  const parsed = $derived.by(() => {
    try {
      return { dashboard: json ? parseDashboard(JSON.parse(json)) : undefined };
    } catch (error) {
      return { error: toApiError(error) };
    }
  });

  /** Fixed when editing starts, so that the node notices changes made meanwhile. */
  let editing = $state.raw<{ dashboard: Dashboard; target?: Stored }>();
  let repairing = $state.raw<Stored>();

  async function done(savedId = id) {
    if (savedId !== id) return navigate(`/dashboards/${savedId}`);
    await stored.reload();
    editing = undefined;
  }

  async function remove(current: Stored) {
    const message = 'It is deleted on every node. Its versions are kept.';
    if (!(await confirm({ title: `Delete ${current.title}?`, message, action: 'Delete', danger: true }))) return;
    await deleteDashboard(current);
    toast('Dashboard deleted');
    await navigate('/dashboards');
  }

  async function keep(current: Stored, version: unknown) {
    const message = 'Where the versions contradict each other, the others are discarded on every node.';
    if (!(await confirm({ title: 'Keep this version?', message, action: 'Keep' }))) return;
    await saveDashboard(id, version, current.base);
    await stored.reload();
  }
</script>

{#snippet actions()}
  {const { dashboard } = $derived(parsed)}
  {const current = $derived(stored.data)}
  {#if current && json && session.can('operateAll')}
    {#if dashboard}
      <button class="button" type="button" onclick={() => (editing = { dashboard, target: current })}>Edit</button>
      <button class="button" type="button" onclick={() => (editing = { dashboard: copyOf(dashboard) })}>
        Make a copy
      </button>
    {:else}
      <button class="button" type="button" onclick={() => (repairing = current)}>Edit JSON</button>
    {/if}
    <a class="button" href={href(documentPath('dashboards', id))}>History</a>
    <button class="button danger" type="button" onclick={() => remove(current).catch(toast.error)}>Delete</button>
  {/if}
{/snippet}

{#if editing}
  <Editor {...editing} ondone={done} />
{:else if parsed.dashboard && stored.data}
  {const current = $derived(stored.data)}
  <Viewer dashboard={parsed.dashboard} {actions}>
    <ErrorMessage error={stored.error} retry={stored.reload} />
    {#if current.conflicts.length > 0}
      <Notice tone="warn">
        <p>This dashboard was changed on several nodes at once. The first of these versions is shown.</p>
        {#each [current, ...current.conflicts] as { by, edited, dashboard }, index (index)}
          <div class="row">
            <span>{dashboard ? 'Saved' : 'Deleted'} on {by} at <Time value={edited} zoned /></span>
            {#if dashboard && session.can('operateAll')}
              <button class="button" type="button" onclick={() => keep(current, dashboard).catch(toast.error)}>
                Keep the version of {by}
              </button>
            {/if}
          </div>
        {/each}
      </Notice>
    {/if}
  </Viewer>
{:else if stored.error?.status === 404}
  <Page title="Dashboard not found">
    <Empty title="There is no such dashboard on this node">
      It was deleted, or has not been replicated here yet. <a href={href('/dashboards')}>Show all dashboards</a>
    </Empty>
  </Page>
{:else}
  <Page title={stored.data?.title ?? 'Dashboard'} {actions}>
    <Loaded resource={stored}>
      <p>
        This dashboard cannot be shown because its document is not valid. An operator can correct it with Edit JSON.
      </p>
      <ErrorMessage error={parsed.error} />
    </Loaded>
  </Page>
{/if}

{#if repairing}
  <JsonDialog
    source={repairing.dashboard}
    onapply={(dashboard) => (editing = { dashboard, target: repairing })}
    onclose={() => (repairing = undefined)}
  />
{/if}
