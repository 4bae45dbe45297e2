<!-- The content of a document, as a form or as YAML. The node checks it while the user types. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { validate } from '#lib/documents/api.ts';
  import YamlEditor from '#lib/documents/YamlEditor.svelte';
  import { changeFor } from '#lib/fleet/file-changes.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import { forgetSecrets, isAboutPendingSecret } from '#lib/secrets/typed.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Notice, Tabs, Text } from '#lib/ui/index.ts';
  import { onDestroy, untrack, type Snippet } from 'svelte';
  import { Draft } from './draft';
  import type { Schema } from './schema';
  import SchemaForm from './SchemaForm.svelte';

  interface Props {
    kind: string;
    schema: Schema;
    id: string;
    text: string;
    isNew: boolean;
    readonly?: boolean;
    /** The user has tried to save. */
    attempted: boolean;
    only?: string[];
    /** The field for the id of a new document. */
    idField?: Snippet;
  }
  let { kind, schema, id, text = $bindable(), isNew, readonly = false, attempted, only, idField }: Props = $props();

  const VIEWS = [
    { id: 'form', label: 'Form' },
    { id: 'yaml', label: 'YAML' },
  ] as const;

  const hasForm = $derived(Boolean(schema.properties));
  const draft = $derived(hasForm ? new Draft(text) : undefined);
  let view = $state<'form' | 'yaml'>(untrack(() => (draft?.isEditable ? 'form' : 'yaml')));

  const typed = debounced(() => ({ text, id }));
  const checked = resource(
    async (signal) => {
      if (view === 'yaml') return undefined;
      const asked = typed.value;
      return { text: asked.text, ...(await validate(kind, asked.text, asked.id || undefined, signal)) };
    },
    // Storing a secret changes the warnings, but not the text.
    { live: ['documents'] },
  );
  const first = untrack(() => text);
  // A blank form has nothing to warn of.
  const faults = $derived(isNew && checked.data?.text === first ? [] : (checked.data?.warnings ?? []));
  const warnings = $derived(faults.map(({ message }) => message).filter((message) => !isAboutPendingSecret(message)));
  /** One warning for each change of a file, since several steps may need the same one. */
  const problemsByChange = $derived(new Map(warnings.map((message) => [changeFor(message)?.lines, message])));
  onDestroy(forgetSecrets);
</script>

{#if hasForm}<Tabs label="Way of editing" tabs={VIEWS} bind:value={view} />{/if}
{#if view === 'yaml'}
  {@render idField?.()}
  <YamlEditor {kind} id={id || undefined} bind:value={text} {readonly} />
{:else if draft?.isEditable}
  <SchemaForm
    {schema}
    bind:text
    {id}
    {isNew}
    {readonly}
    checked={checked.data}
    {attempted}
    {only}
    afterName={idField}
  />
  {#each warnings as message, index (index)}
    <Notice tone="warn"><Text text={readable(message)} /></Notice>
  {/each}
  {#each problemsByChange as [lines, problem] (lines ?? '')}<Remedy {problem} ondone={checked.reload} />{/each}
{:else}
  <Notice>
    The form cannot show this text, because it has a syntax error, tabs, aliases or <code>-></code>. Edit it as YAML.
  </Notice>
{/if}
{#if !schema['x-keeps-comments'] && draft?.hasComments}
  <Notice tone="warn">This kind of document is stored without its comments.</Notice>
{/if}
