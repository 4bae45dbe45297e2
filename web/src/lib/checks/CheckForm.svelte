<!-- Adds, tries and edits a check. -->
<script lang="ts">
  import { action } from '$lib/api/resource.svelte';
  import type { CheckTrial } from '$lib/api/types';
  import { documentPath, saveDocument, type Details } from '$lib/documents/api';
  import { formatDuration, formatTimesIn, sentence } from '$lib/format';
  import { href, navigate } from '$lib/nav';
  import { Card, ErrorMessage, Field, Notice, toast } from '$lib/ui';
  import { KIND, STATES, tryCheck } from './api';
  import { fieldsOf, keyIn, suggestId, toContent, toText, typeOf, TYPES, type Content, type FormField } from './form';

  /** Without `stored`, it adds a check. */
  let { stored }: { stored?: Details<Content> } = $props();

  const TYPE_OPTIONS = Object.entries(TYPES).map(([value, { label }]) => ({ value, label }));
  const NAME = { key: 'name', label: 'Name', placeholder: 'Shop' };

  const original = $derived(stored?.content ?? {});
  let type = $derived(typeOf(original));
  let showsRare = $derived(fieldsOf(typeOf(original)).some(({ key, rare }) => rare && key in original));
  let edits = $state<Record<string, string>>({});
  let chosenId = $state<string>();
  let trial = $state.raw<{ of: string; result: CheckTrial }>();
  const id = $derived(stored?.id ?? chosenId ?? suggestId(edits.name ?? ''));
  const fields = $derived(fieldsOf(type));
  const content = $derived(toContent(type, original, edits));
  const text = $derived(JSON.stringify(content));
  // Editing a paused check does not start it.
  const activates = $derived(!stored || Boolean(stored.active_version));

  const attempt = action(async () => {
    trial = undefined;
    trial = { of: text, result: await tryCheck(content) };
  });
  const save = action(async () => {
    await saveDocument(KIND, id, text, stored?.base ?? [], activates).catch((error) => {
      throw !stored && error.code === 'edit_conflict' ? new Error(`A check with the ID ${id} exists already`) : error;
    });
    toast('Saved');
    await navigate('/checks', { id });
  });

  function submit(event: SubmitEvent) {
    event.preventDefault();
    void save.run();
  }
</script>

{#snippet input(field: FormField)}
  <Field
    label={field.label}
    placeholder={field.placeholder}
    hint={field.hint}
    multiline={Boolean(field.shape)}
    rows={2}
    required={field.key === type || field.key === 'server'}
    options={field.choices?.map((value) => ({ value, label: { true: 'Yes', false: 'No' }[value] ?? value }))}
    bind:value={
      () => edits[field.key] ?? toText(field, original[keyIn(original, field)]),
      (value) => (edits[field.key] = value ?? '')
    }
  />
{/snippet}

<form onsubmit={submit}>
  <Card>
    <div class="fields">
      {@render input(NAME)}
      <Field label="ID" mono required disabled={Boolean(stored)} bind:value={() => id, (value) => (chosenId = value)} />
      <Field label="Type" options={TYPE_OPTIONS} bind:value={type} />
    </div>
    {#key type}{@render input(fields[0])}{/key}
    <div class="fields">
      {#each fields.slice(1).filter(({ rare }) => !rare) as field (field.key)}{@render input(field)}{/each}
    </div>
    <details bind:open={showsRare}>
      <summary>More options</summary>
      <div class="fields">
        {#each fields.filter(({ rare }) => rare) as field (field.key)}{@render input(field)}{/each}
      </div>
    </details>
    {#if trial?.of === text}
      {@const { state, site, reason, values } = trial.result}
      {@const seconds = values.probe_duration_seconds}
      <Notice tone={STATES[state]?.tone}>
        {#if state !== 'pending'}
          <strong>
            {STATES[state]?.label} from {site}{seconds === undefined ? '' : ` in ${formatDuration(seconds * 1000)}`}.
          </strong>
        {/if}
        {#if reason}{sentence(formatTimesIn(reason))}{/if}
      </Notice>
    {/if}
    <ErrorMessage error={save.error ?? attempt.error} />
    <div class="row">
      <button type="submit" class="button primary" aria-disabled={save.busy}>Save</button>
      <button type="button" class="button" aria-disabled={attempt.busy} onclick={() => attempt.run()}>
        {attempt.busy ? 'Trying…' : 'Try it'}
      </button>
      <a class="button ghost" href={href('/checks', { id: stored?.id })}>Cancel</a>
      {#if stored}<a class="link" href={href(documentPath(KIND, id))}>YAML and versions</a>{/if}
    </div>
  </Card>
</form>

<style>
  .fields {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(200px, 1fr));
    gap: var(--s3);
    align-items: start;
  }
</style>
