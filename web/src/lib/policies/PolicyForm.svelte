<!-- Edits a policy as a form. The YAML is what gets saved: the form rewrites it, and follows other changes to it. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { api } from '$lib/api';
  import { resource } from '$lib/api/resource.svelte';
  import type * as Api from '$lib/api/types';
  import { listDocuments } from '$lib/documents/api';
  import { debounced } from '$lib/incidents/debounced.svelte';
  import { Card, ErrorMessage, Field } from '$lib/ui';
  import { previewPolicy } from './api';
  import { fromContent, newPolicy, newStep, toYaml, type Policy, type StoredPolicy } from './policy';
  import Targets from './Targets.svelte';

  let { text, edit, readonly }: { text: string; edit: (text: string) => void; readonly: boolean } = $props();

  let policy = $state<Policy>(newPolicy());
  /** The text that the form shows, and how the form itself would write it. */
  let shown = $state.raw({ text: '', written: toYaml(newPolicy()) });

  // Only the node reads YAML.
  const typed = debounced(() => text);
  const parsing = resource(async (signal) => {
    const source = typed.value;
    if (untrack(() => text === shown.text)) return;
    const content = source ? (await previewPolicy({ text: source }, signal)).content : undefined;
    const parsed = content ? fromContent(content as StoredPolicy) : newPolicy();
    shown = { text: source, written: toYaml(parsed) };
    policy = parsed;
  });

  $effect(() => {
    const written = toYaml(policy);
    untrack(() => {
      if (written === shown.written) return;
      shown = { text: written, written };
      edit(written);
    });
  });

  const schedules = resource((signal) => listDocuments('schedules', signal));
  const receivers = resource((signal) => api.get<Api.Receivers>('/v1/receivers', { signal }));

  const moveUp = (index: number) => policy.steps.splice(index - 1, 0, ...policy.steps.splice(index, 1));
</script>

<Card title="Steps">
  <ErrorMessage error={parsing.error} retry={parsing.reload} />
  <fieldset class="stack" disabled={readonly || text !== shown.text}>
    <Field label="Title" bind:value={policy.name} />
    {#each policy.steps as step, index (step)}
      <fieldset class="stack step">
        <legend>Step {index + 1}</legend>
        <Targets bind:targets={step.targets} />
        <div class="row">
          <Field label="Escalate after" size={8} bind:value={step.wait} />
          {#if index > 0}<button type="button" class="button" onclick={() => moveUp(index)}>Move up</button>{/if}
          {#if policy.steps.length > 1}
            <button type="button" class="button" onclick={() => policy.steps.splice(index, 1)}>Remove step</button>
          {/if}
        </div>
      </fieldset>
    {/each}
    <div><button type="button" class="button" onclick={() => policy.steps.push(newStep())}>Add step</button></div>
    <Field label="Repeats" type="number" min={0} hint="How often all steps run again." bind:value={policy.repeat} />
    <fieldset class="stack step">
      <legend>Last resort</legend>
      <Targets bind:targets={policy.lastResort} />
      <p class="note">It is paged after the last round, and at once if nobody is on call.</p>
    </fieldset>
  </fieldset>
  <datalist id="policy-schedule">
    {#each schedules.data ?? [] as { id } (id)}<option value={id}></option>{/each}
  </datalist>
  <datalist id="policy-receiver">
    {#each receivers.data?.receivers ?? [] as name (name)}<option value={name}></option>{/each}
  </datalist>
</Card>

<style>
  fieldset {
    min-width: 0;
    margin: 0;
    padding: 0;
    border: 0;
  }
  .step {
    padding: var(--s3);
    border: 1px solid var(--line);
    border-radius: var(--round);
  }
  legend {
    padding-inline: var(--s1);
    font-weight: 600;
  }
  .row {
    align-items: end;
  }
</style>
