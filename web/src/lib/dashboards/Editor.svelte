<!-- Edits a draft of a dashboard. Nothing is stored before Save. -->
<script lang="ts">
  import { onMount, tick } from 'svelte';
  import { beforeNavigate } from '$app/navigation';
  import { toApiError } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { visit } from '#lib/nav.ts';
  import { Empty, ErrorMessage, Icon, Notice, Page, confirm, toast } from '#lib/ui/index.ts';
  import JsonDialog from './JsonDialog.svelte';
  import { withPanel } from './layout';
  import PanelDialog from './PanelDialog.svelte';
  import PanelGrid from './PanelGrid.svelte';
  import PanelView from './PanelView.svelte';
  import { PANELS_MAX, withVersion, type Dashboard, type Panel } from './schema';
  import SettingsDialog from './SettingsDialog.svelte';
  import { loadDashboard, newId, saveDashboard } from './store';
  import Toolbar from './Toolbar.svelte';
  import { createView } from './view.svelte';

  interface Props {
    dashboard: Dashboard;
    /** The stored version that the draft is based on; undefined for a new dashboard. */
    target?: { id: string; base: string[] };
    /** Called with the ID after saving, and without one after cancelling. */
    ondone: (id?: string) => void;
  }
  let { dashboard, target, ondone }: Props = $props();

  // svelte-ignore state_referenced_locally
  let draft = $state.raw(dashboard);
  let dialog = $state.raw<'settings' | 'json' | { panel?: Panel }>();
  let finished = false;
  const view = createView(() => draft);

  const setDraft = (changed: Dashboard) => (draft = withVersion(changed));
  const setPanels = (panels: Panel[]) => setDraft({ ...draft, panels });
  const close = () => (dialog = undefined);

  /** Replacing a panel or the whole view removes the button that has the focus. */
  async function focusOn(selector: string) {
    await tick();
    document.querySelector<HTMLElement>(selector)?.focus();
  }
  onMount(() => {
    void focusOn('main');
    return () => focusOn('main');
  });

  function applyPanel(old: Panel | undefined, panel: Panel) {
    setPanels(old ? draft.panels.map((each) => (each === old ? panel : each)) : withPanel(draft.panels, panel));
    void focusOn(`[data-edit-panel="${draft.panels.indexOf(panel)}"]`);
  }

  async function remove(panel: Panel) {
    if (
      !(await confirm({
        title: `Remove ${panel.title}?`,
        message: 'The panel is removed when you save.',
        action: 'Remove',
        danger: true,
      }))
    )
      return;
    setPanels(draft.panels.filter((each) => each !== panel));
    await focusOn('main');
  }

  /** The versions to replace when overwriting; none if the dashboard was deleted meanwhile. */
  async function latestBase(id: string): Promise<string[]> {
    try {
      return (await loadDashboard(id)).base;
    } catch (error) {
      if (toApiError(error).status === 404) return [];
      throw error;
    }
  }

  const save = action(async (mode: 'update' | 'overwrite' | 'copy') => {
    const { id, base } = (mode !== 'copy' && target) || { id: newId(draft.title), base: [] };
    await saveDashboard(id, draft, mode === 'overwrite' ? await latestBase(id) : base);
    const needsUpgrade = target && draft.version > dashboard.version;
    toast(
      `Dashboard saved${needsUpgrade ? '. A node with an older version of Vigil needs an upgrade to show it.' : ''}`,
    );
    finish(id);
  });

  function finish(id?: string) {
    finished = true;
    ondone(id);
  }

  const mayDiscard = async () =>
    draft === dashboard ||
    confirm({ title: 'Discard your changes?', message: 'They have not been saved.', action: 'Discard', danger: true });

  beforeNavigate(async ({ from, to, willUnload, cancel }) => {
    if (finished || draft === dashboard || (!willUnload && from?.url.pathname === to?.url.pathname)) return;
    // When the page is about to unload, cancelling makes the browser ask.
    cancel();
    if (willUnload || !to || !(await mayDiscard())) return;
    finished = true;
    await visit(to.url);
  });
</script>

<Page title={draft.title}>
  {#snippet status()}<span class="badge">Editing</span>{/snippet}
  {#snippet actions()}
    {#if view.context && draft.panels.length < PANELS_MAX}
      <button class="button" type="button" onclick={() => (dialog = {})}><Icon name="plus" />Add panel</button>
    {/if}
    <button class="button" type="button" onclick={() => (dialog = 'settings')}>Settings</button>
    <button class="button" type="button" onclick={() => (dialog = 'json')}>JSON</button>
    <button class="button" type="button" onclick={async () => (await mayDiscard()) && finish()}>Cancel</button>
    <button class="button primary" type="button" aria-disabled={save.busy} onclick={() => save.run('update')}>
      Save
    </button>
  {/snippet}
  {#if save.error?.code === 'edit_conflict'}
    <Notice tone="warn">
      <p>Someone changed or deleted this dashboard while you were editing it. Your changes are not saved yet.</p>
      <div class="row">
        <button class="button" type="button" onclick={() => save.run('copy')}>Save as a copy</button>
        <button class="button danger" type="button" onclick={() => save.run('overwrite')}>
          Overwrite their version
        </button>
      </div>
    </Notice>
  {:else}
    <ErrorMessage error={save.error} />
  {/if}
  <Toolbar {view} panels={draft.panels} />
  {#if draft.panels.length === 0}
    <Empty title="No panels yet">Choose Add panel to turn a query into a chart, a number or a table.</Empty>
  {:else if view.context}
    {const context = $derived(view.context)}
    <PanelGrid
      panels={draft.panels}
      {context}
      editor={{ onchange: setPanels, onedit: (panel) => (dialog = { panel }), onremove: remove }}
    >
      {#snippet children(panel, controls)}<PanelView {panel} {context} {controls} />{/snippet}
    </PanelGrid>
  {/if}
</Page>

{#if dialog === 'settings'}
  <SettingsDialog dashboard={draft} onapply={setDraft} onclose={close} />
{:else if dialog === 'json'}
  <JsonDialog source={draft} onapply={setDraft} onclose={close} />
{:else if dialog && view.context}
  {const { panel } = $derived(dialog)}
  <PanelDialog {panel} context={view.context} onapply={(changed) => applyPanel(panel, changed)} onclose={close} />
{/if}
