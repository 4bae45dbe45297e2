<!-- Edits a stored rule. A save names the versions that the user saw, so a concurrent edit is never overwritten. -->
<script lang="ts">
  import { tick, untrack } from 'svelte';
  import { page } from '$app/state';
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type { RulesStored } from '#lib/api/types.ts';
  import { guardUnsaved } from '#lib/documents/unsaved.ts';
  import { keepOnSignIn, setParams } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { confirm, ErrorMessage, Notice, toast } from '#lib/ui/index.ts';
  import { rulePath, type RuleDetails } from './api';
  import Conflict from './Conflict.svelte';
  import Faults from './Faults.svelte';
  import { openForm, textOf, type Form } from './form';
  import RuleDefinition from './RuleDefinition.svelte';

  let { rule, onchange }: { rule: RuleDetails; onchange: () => Promise<void> } = $props();

  const canEdit = $derived(session.can('operate'));
  const latest = $derived(rule.versions.filter((version) => version.latest));
  const heads = $derived(latest.map(({ version }) => version));
  // A deleted rule shows its last text, so that saving restores it.
  const stored = $derived(rule.text || (rule.versions.findLast((version) => version.text)?.text ?? ''));

  const restored = page.url.searchParams.get('yaml');
  /** The stored text that editing began with, and its versions. */
  let origin = $state.raw(
    untrack(() => ({ text: stored, base: restored ? page.url.searchParams.getAll('base') : heads })),
  );
  let form = $state<Form>(untrack(() => openForm(restored || stored)));
  let definition: RuleDefinition;

  const text = $derived(textOf(form));
  const draft = $derived(text === origin.text ? undefined : { text, base: origin.base });
  const outdated = $derived(draft !== undefined && draft.base.join() !== heads.join());
  const needsSaving = $derived(draft !== undefined || !rule.text);
  guardUnsaved(() => draft?.text);
  keepOnSignIn(() => ({ base: draft?.base }));

  function open(next: string) {
    origin = { text: stored, base: heads };
    if (next !== text) form = openForm(next, form.kind === 'metrics' ? form.source?.index : undefined);
  }

  // Until the user changes something, the editor follows the stored rule.
  $effect(() => {
    if (!draft && origin.base.join() !== heads.join()) untrack(() => open(stored));
  });

  /** Puts another version's text into the editor. */
  export async function load(next: string) {
    const question = { title: 'Discard your changes?', message: 'They have not been saved.', action: 'Discard' };
    if (draft && !(await confirm(question))) return;
    open(next);
    await tick();
    definition.focus();
  }

  let warnings = $state.raw<RulesStored['warnings']>([]);
  const save = action(async (activate: boolean) => {
    if (!needsSaving) return;
    const saved = await api.put<RulesStored>(`/v1${rulePath(rule.id)}`, { text, base: draft?.base ?? heads, activate });
    warnings = saved.warnings;
    await onchange();
    open(stored);
    if (page.url.searchParams.has('yaml')) await setParams({ yaml: null, base: null }, { replace: true });
    toast(activate ? 'Rule saved and activated' : 'Rule saved. This version is not active.');
  });
</script>

{#if latest.length > 1}<Conflict
    versions={latest}
    active={rule.active_version}
    onload={canEdit ? load : undefined}
  />{/if}
<RuleDefinition
  bind:this={definition}
  bind:form
  id={rule.id}
  readonly={!canEdit || save.busy}
  onsubmit={({ submitter }) => save.run(submitter?.getAttribute('name') !== 'save-only')}
>
  {#if restored && draft?.text === restored}
    <Notice tone="warn">This is unsaved text from the address of this page, not the stored rule.</Notice>
  {/if}
  {#if outdated && !save.busy}
    <Notice tone="warn">
      This rule was changed on {rule.by} while you were editing. If you save, both edits are merged, or kept as a conflict
      if they change the same line.
    </Notice>
  {/if}
  <Faults faults={warnings} tone="warn" title="Saved with warnings" />
  <ErrorMessage error={save.error} />
  {#if canEdit}
    {const idle = $derived(!needsSaving || save.busy)}
    <div class="row">
      <button class="button primary" aria-disabled={idle}>Save and activate</button>
      <button name="save-only" class="button" aria-disabled={idle}>Save only</button>
      {#if draft}<button type="button" class="button ghost" onclick={() => load(stored)}>Discard changes</button>{/if}
    </div>
  {:else}
    <p class="muted">Changing rules requires the operator role.</p>
  {/if}
</RuleDefinition>
