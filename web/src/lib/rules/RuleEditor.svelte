<!-- Edits a stored rule. A save names the versions that the user saw, so a concurrent edit is never overwritten. -->
<script lang="ts">
  import { page } from '$app/state';
  import { api } from '$lib/api';
  import { action } from '$lib/api/resource.svelte';
  import type { RulesStored } from '$lib/api/types';
  import { guardUnsaved } from '$lib/documents/unsaved';
  import YamlEditor from '$lib/documents/YamlEditor.svelte';
  import { keepOnSignIn, setParams } from '$lib/nav';
  import { session } from '$lib/session.svelte';
  import { Card, confirm, ErrorMessage, Notice, toast } from '$lib/ui';
  import { isMetricFile, rulePath, type RuleDetails } from './api';
  import Backtest from './Backtest.svelte';
  import Conflict from './Conflict.svelte';
  import Faults from './Faults.svelte';

  let { rule, onchange }: { rule: RuleDetails; onchange: () => Promise<void> } = $props();

  const canEdit = $derived(session.can('operate'));
  const latest = $derived(rule.versions.filter((version) => version.latest));
  const heads = $derived(latest.map(({ version }) => version));
  // A deleted rule shows its last text, so that saving restores it.
  const stored = $derived(rule.text || (rule.versions.findLast((version) => version.text)?.text ?? ''));

  const restored = page.url.searchParams.get('yaml');
  let draft = $state.raw(restored ? { text: restored, base: page.url.searchParams.getAll('base') } : undefined);
  const text = $derived(draft?.text ?? stored);
  const outdated = $derived(draft !== undefined && draft.base.join() !== heads.join());
  const needsSaving = $derived(draft !== undefined || !rule.text);
  guardUnsaved(() => draft?.text);
  keepOnSignIn(() => ({ base: draft?.base }));

  function edit(next: string) {
    draft = next === stored ? undefined : { text: next, base: draft?.base ?? heads };
  }

  /** Puts another version's text into the editor. */
  export async function load(next: string) {
    const question = { title: 'Discard your changes?', message: 'They have not been saved.', action: 'Discard' };
    if (draft && !(await confirm(question))) return;
    draft = undefined;
    edit(next);
    document.querySelector<HTMLElement>('textarea[aria-label="Rule YAML"]')?.focus();
  }

  // The editor compares only rules about events with the stored data.
  let warnings = $state.raw<RulesStored['warnings']>([]);
  const save = action(async (activate: boolean) => {
    if (!needsSaving) return;
    const saved = await api.put<RulesStored>(`/v1${rulePath(rule.id)}`, { text, base: draft?.base ?? heads, activate });
    warnings = isMetricFile(rule) ? saved.warnings : [];
    await onchange();
    draft = undefined;
    if (page.url.searchParams.has('yaml')) await setParams({ yaml: null, base: null }, { replace: true });
    toast(activate ? 'Rule saved and enabled' : 'Rule saved. This version is not enabled.');
  });
</script>

{#if latest.length > 1}<Conflict
    versions={latest}
    active={rule.active_version}
    onload={canEdit ? load : undefined}
  />{/if}
<Card title="Definition">
  {#if restored && draft?.text === restored}
    <Notice tone="warn">This is unsaved text from the address of this page, not the stored rule.</Notice>
  {/if}
  <YamlEditor kind="rules" noun="rule" bind:value={() => text, edit} readonly={!canEdit || save.busy} />
  {#if outdated && !save.busy}
    <Notice tone="warn">
      This rule was changed on {rule.by} while you were editing. If you save, both edits are merged, or kept as a conflict
      if they change the same line.
    </Notice>
  {/if}
  <Faults faults={warnings} tone="warn" title="Saved with warnings" />
  <ErrorMessage error={save.error} />
  {#if canEdit}
    {@const idle = !needsSaving || save.busy}
    <div class="row">
      <button type="button" class="button primary" aria-disabled={idle} onclick={() => save.run(true)}>
        Save and enable
      </button>
      <button type="button" class="button" aria-disabled={idle} onclick={() => save.run(false)}>Save only</button>
      {#if draft}<button type="button" class="button ghost" onclick={() => load(stored)}>Discard changes</button>{/if}
    </div>
  {:else}
    <p class="muted">Changing rules requires the operator role.</p>
  {/if}
</Card>
{#if !isMetricFile(rule)}<Backtest {text} />{/if}
