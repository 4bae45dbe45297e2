<!-- Creates or edits a document of any kind, and puts it in force. -->
<script lang="ts">
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { mayWrite } from '#lib/documents/access.ts';
  import { getDocument, listDocuments, listKinds } from '#lib/documents/api.ts';
  import { guardUnsaved, restoredDraft } from '#lib/documents/unsaved.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import { keepOnSignIn } from '#lib/nav.ts';
  import { Card, confirm, ErrorMessage, Field, Loaded, Notice, toast } from '#lib/ui/index.ts';
  import { untrack, type Snippet } from 'svelte';
  import { getSchema, saveWithSecrets } from './api';
  import DocumentFields from './DocumentFields.svelte';
  import { Draft, toYaml } from './draft';
  import { blank, bodyPath } from './schema';
  import { suggestId } from './suggestions';

  interface Props {
    kind: string;
    /** The document to edit, or to create if it does not exist. Without it, the user names a new one. */
    id?: string;
    /** Names a new document after its content instead. */
    nameOf?: (draft: Draft) => string;
    /** The YAML from which a new document starts. */
    initial?: string;
    /** The top-level properties to show, if not all. */
    only?: string[];
    /** Editing a document that is not active leaves it so. */
    keepsPaused?: boolean;
    /** Puts the form into a card with this title. */
    heading?: string;
    onsaved: (id: string) => unknown;
    /** Further buttons beside the one that saves. */
    actions?: Snippet<[text: string]>;
    /** What follows the form, such as a way to try the text. */
    below?: Snippet<[text: string]>;
  }
  let { kind, id: givenId, nameOf, initial, only, keepsPaused, heading, onsaved, actions, below }: Props = $props();

  const exists = async (id: string) => (await listDocuments(kind)).some((document) => document.id === id);
  const findStored = async (id?: string) => (id && (await exists(id)) ? getDocument(kind, id) : undefined);

  // Not live, so that the node notices an edit that somebody else has made meanwhile.
  const loaded = resource(async (signal) => {
    const [schema, kinds, stored] = await Promise.all([
      getSchema(kind, signal),
      listKinds(signal),
      findStored(givenId),
    ]);
    return { schema, stored, description: kinds.find(({ name }) => name === kind) };
  });
  const schema = $derived(loaded.data?.schema ?? {});
  const stored = $derived(loaded.data?.stored);
  const description = $derived(loaded.data?.description);
  const staysPaused = $derived(keepsPaused && stored && !stored.active_version);
  const activates = $derived(Boolean(description?.needs_activation) && !staysPaused);
  const templates = $derived(stored || initial ? [] : (schema['x-templates'] ?? []));

  const firstKind = untrack(() => kind);
  const restored = restoredDraft(firstKind);
  const base = $derived(restored?.base ?? stored?.base ?? []);
  let template = $state('');
  let edited = $state(restored?.text);
  /** The suggested values of a new document change its text too, but are no loss. */
  let hasInput = $state(Boolean(restored));
  const start = $derived(stored?.text ?? initial ?? templates.find(({ title }) => title === template)?.text);
  const text = $derived(edited ?? start ?? toYaml(blank(schema, schema)));
  guardUnsaved(() => (hasInput ? text : undefined), firstKind);
  keepOnSignIn(() => ({ base }));

  let typedId = $state<string>();
  const id = $derived.by(() => {
    if (givenId) return givenId;
    const key = schema['x-name'];
    if (typedId !== undefined) return key ? typedId.trim() : suggestId(typedId);
    const draft = new Draft(text);
    if (!draft.isEditable || !key) return '';
    return suggestId(nameOf?.(draft) ?? draft.text([...bodyPath(schema, draft), { key }]));
  });

  async function startFrom(title: string) {
    const question = { title: 'Start again?', message: 'What you have entered is discarded.', action: 'Start again' };
    if (hasInput && !(await confirm(question))) return;
    template = title;
    edited = undefined;
    hasInput = false;
  }

  const save = action(async () => {
    if (!id) throw new Error('Give it a name that has some letters from a to z or digits');
    if (!stored && (await exists(id))) throw new Error(`\`${id}\` exists already. Choose another name`);
    await saveWithSecrets(kind, id, text, base, activates);
    hasInput = false;
    toast(activates ? 'Saved and activated' : 'Saved');
    await onsaved(id);
  });

  function edit(next: string) {
    edited = next;
    if (stored) hasInput = true;
    save.reset();
  }

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void save.run();
  }
</script>

{#snippet idField()}
  {#if schema['x-name']}
    <Field
      label="ID"
      hint="It cannot be changed later."
      mono
      required
      maxlength={64}
      pattern="\w[\w.\-]*"
      bind:value={() => id, (value) => (typedId = value)}
    />
  {:else}
    <Field
      label="Name"
      hint={id && id !== typedId ? `It is saved as ${id}.` : 'It cannot be changed later.'}
      required
      autocomplete="off"
      bind:value={typedId}
    />
  {/if}
{/snippet}

{#snippet form()}
  {#if templates.length}
    <div class="row" role="group" aria-label="Start from">
      <strong>Start from</strong>
      {#each templates as { title } (title)}
        <button type="button" class="button" aria-pressed={title === template} onclick={() => startFrom(title)}>
          {title}
        </button>
      {/each}
    </div>
  {/if}
  {#if text === restored?.text}
    <Notice tone="warn">This is unsaved text from the address of this page.</Notice>
  {/if}
  {#if stored?.conflicts.length}
    <Notice tone="warn">Several nodes changed this at once. Saving keeps the values that you see here.</Notice>
  {/if}
  <form class="stack" {onsubmit} oninput={() => (hasInput = true)}>
    {#key template}
      <DocumentFields
        {kind}
        {schema}
        {id}
        bind:text={() => text, edit}
        isNew={!stored}
        attempted={Boolean(save.error)}
        {only}
        idField={givenId || nameOf ? undefined : idField}
      />
    {/key}
    {#if save.error}
      <div class="stack" {@attach (box) => box.scrollIntoView({ block: 'nearest' })}>
        <ErrorMessage error={save.error} />
        <Remedy problem={save.error.message} />
      </div>
    {/if}
    <div class="row buttons">
      <button type="submit" class="button primary" aria-disabled={save.busy}>
        {activates ? 'Save and activate' : 'Save'}
      </button>
      {@render actions?.(text)}
    </div>
  </form>
{/snippet}

<Loaded resource={loaded}>
  {#if description && !mayWrite(description)}
    <Notice>Your role cannot change this. Ask an administrator for access.</Notice>
  {:else if heading}
    <div class={['cards', { alone: !below }]}>
      <Card title={heading}>{@render form()}</Card>
      {#if below}<div class="stack">{@render below(text)}</div>{/if}
    </div>
  {:else}
    {@render form()}
    {@render below?.(text)}
  {/if}
</Loaded>

<style>
  .alone {
    max-width: 60rem;
  }
  :global(dialog) .buttons {
    position: sticky;
    z-index: 2;
    bottom: 0;
    border-top: 1px solid var(--line);
    background: var(--float);
  }
</style>
