<!-- Appends a panel to a saved dashboard or to a new one, and opens that. -->
<script lang="ts">
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { METRIC_TYPE_OPTIONS, TYPE_OPTIONS } from './panel-types';
  import { parseDashboard, parsePanel, PANELS_MAX, type QueryPanel } from './schema';
  import { listDashboards, loadDashboard, newId, saveDashboard } from './store';
  import { withPanel } from './layout';
  import { sharedRange } from '#lib/memory.svelte.ts';
  import { navigate } from '#lib/nav.ts';
  import { Dialog, Field, toast } from '#lib/ui/index.ts';

  let { panel, onclose }: { panel: QueryPanel; onclose: () => void } = $props();

  // svelte-ignore state_referenced_locally
  let draft = $state({ title: panel.title, type: panel.type });
  /** Empty for a new dashboard. */
  let id = $state('');
  let newTitle = $state('');

  const saved = resource(listDashboards);
  const options = $derived([
    { value: '', label: 'New dashboard' },
    ...(saved.data ?? [])
      .toSorted((a, b) => a.title.localeCompare(b.title))
      .map(({ id, title }) => ({ value: id, label: title })),
  ]);

  const add = action(async () => {
    const stored = id ? await loadDashboard(id) : undefined;
    // Saving would settle the conflict without anybody having chosen a version.
    if (stored?.conflicts.length)
      throw new Error('this dashboard has conflicting versions; open it and keep one first');
    const dashboard = parseDashboard(stored?.dashboard ?? { title: newTitle.trim() });
    if (dashboard.panels.length >= PANELS_MAX) throw new Error(`this dashboard already has ${PANELS_MAX} panels`);
    const added = parsePanel({ ...panel, ...draft, title: draft.title.trim() }, 'panel');
    const panels = withPanel(dashboard.panels, added);
    const target = id || newId(dashboard.title);
    await saveDashboard(target, parseDashboard({ ...dashboard, panels }), stored?.base ?? []);
    toast('Panel added');
    await navigate(`/dashboards/${target}`, sharedRange());
  });
</script>

<Dialog
  open
  title="Add to dashboard"
  submitLabel="Add"
  onsubmit={add.run}
  busy={add.busy}
  error={add.error ?? saved.error}
  {onclose}
>
  <Field label="Panel title" bind:value={draft.title} required pattern=".*\S.*" />
  <Field label="Type" bind:value={draft.type} options={'query' in panel ? TYPE_OPTIONS : METRIC_TYPE_OPTIONS} />
  <Field label="Dashboard" bind:value={id} {options} />
  {#if !id}<Field label="Title of the new dashboard" bind:value={newTitle} required pattern=".*\S.*" />{/if}
</Dialog>
