<!-- Edits a draft of a dashboard. Nothing is stored before Save. -->
<script lang="ts">
  import { onMount, tick } from 'svelte';
  import { beforeNavigate, goto } from '$app/navigation';
  import { toApiError } from '$lib/api';
  import { action } from '$lib/api/resource.svelte';
  import { Empty, ErrorMessage, Icon, Notice, Page, announce, confirm, toast } from '$lib/ui';
  import JsonDialog from './JsonDialog.svelte';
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
  async function focusOn(selector: string, index = 0) {
    await tick();
    document.querySelectorAll<HTMLElement>(selector)[index]?.focus();
  }
  onMount(() => {
    void focusOn('main');
    return () => focusOn('main');
  });

  function applyPanel(old: Panel | undefined, panel: Panel) {
    setPanels(old ? draft.panels.map((each) => (each === old ? panel : each)) : [...draft.panels, panel]);
    void focusOn('[data-edit-panel]', draft.panels.indexOf(panel));
  }

  async function move(from: number, to: number, button: HTMLElement) {
    if (to < 0 || to >= draft.panels.length) return;
    setPanels(draft.panels.toSpliced(from, 1).toSpliced(to, 0, draft.panels[from]));
    announce(`Moved to position ${to + 1} of ${draft.panels.length}`);
    // Moving an element in the document takes the focus from it.
    await tick();
    button.focus();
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
    toast('Dashboard saved');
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
    await goto(to.url);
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
    {@const context = view.context}
    <PanelGrid panels={draft.panels}>
      {#snippet children(panel, index)}
        <PanelView {panel} {context}>
          {#snippet controls()}
            <div class="controls">
              <button
                class="button ghost"
                type="button"
                data-edit-panel
                aria-label="Edit {panel.title}"
                onclick={() => (dialog = { panel })}
              >
                <Icon name="edit" />Edit
              </button>
              <button
                class="button ghost"
                type="button"
                title="Move earlier"
                aria-label="Move earlier: {panel.title}"
                aria-disabled={index === 0}
                onclick={(event) => move(index, index - 1, event.currentTarget)}
              >
                <Icon name="left" />
              </button>
              <button
                class="button ghost"
                type="button"
                title="Move later"
                aria-label="Move later: {panel.title}"
                aria-disabled={index === draft.panels.length - 1}
                onclick={(event) => move(index, index + 1, event.currentTarget)}
              >
                <Icon name="right" />
              </button>
              <button
                class="button ghost"
                type="button"
                title="Remove"
                aria-label="Remove {panel.title}"
                onclick={() => remove(panel)}
              >
                <Icon name="trash" />
              </button>
            </div>
          {/snippet}
        </PanelView>
      {/snippet}
    </PanelGrid>
  {/if}
</Page>

{#if dialog === 'settings'}
  <SettingsDialog dashboard={draft} onapply={setDraft} onclose={close} />
{:else if dialog === 'json'}
  <JsonDialog source={draft} onapply={setDraft} onclose={close} />
{:else if dialog && view.context}
  {@const { panel } = dialog}
  <PanelDialog {panel} context={view.context} onapply={(changed) => applyPanel(panel, changed)} onclose={close} />
{/if}

<style>
  .controls {
    display: flex;
    flex-wrap: wrap;
    padding-inline: var(--s2) var(--s1);
    border-bottom: 1px dashed var(--line);
  }
  .controls > :first-child {
    margin-inline-end: auto;
  }
</style>
