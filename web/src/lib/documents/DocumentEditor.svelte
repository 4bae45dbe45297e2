<!-- Edits a document of any kind, with its conflicts, activation and history. -->
<script lang="ts">
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import { getSchema, saveWithSecrets } from '#lib/forms/api.ts';
  import DocumentFields from '#lib/forms/DocumentFields.svelte';
  import { toYaml } from '#lib/forms/draft.ts';
  import { blank } from '#lib/forms/schema.ts';
  import { keepOnSignIn, navigate } from '#lib/nav.ts';
  import { forgetSecrets, pendingSecrets } from '#lib/secrets/typed.ts';
  import { Card, CodeBlock, confirm, ErrorMessage, Loaded, Notice, Time, toast } from '#lib/ui/index.ts';
  import { untrack, type Snippet } from 'svelte';
  import { mayWrite } from './access';
  import * as documents from './api';
  import { guardUnsaved, restoredDraft } from './unsaved';

  interface Props {
    kind: documents.Kind;
    id: string;
    /** Where to go after deleting it. */
    listPath?: string;
    /** What is shown above a stored document, such as its effect. */
    above?: Snippet<[documents.Summary]>;
    /** What is shown below the text, such as a way to try it. */
    below?: Snippet<[text: string]>;
  }
  let { kind, id, listPath, above, below }: Props = $props();

  /** By kind: who may no longer be paged without the document. */
  const CONSEQUENCES: Record<string, string> = {
    receivers: 'Routes and policies that name it can no longer notify through it.',
    policies: 'Routes that name it can no longer escalate through it.',
    routes: 'Its incidents follow the remaining routes, which may notify nobody.',
  };

  /** An unknown id is a new document. */
  async function load(signal: AbortSignal) {
    const requests = [
      documents.getDocument(kind.name, id, signal),
      documents.getVersions(kind.name, id, signal),
    ] as const;
    try {
      const [details, versions] = await Promise.all(requests);
      return { details, versions };
    } catch (error) {
      if ((error as { status?: number }).status === 404) return { versions: [] };
      throw error;
    }
  }

  const stored = resource(load, { live: ['documents'] });
  const kindName = $derived(kind.name);
  const schema = resource((signal) => getSchema(kindName, signal));
  const initial = $derived(schema.data?.properties ? toYaml(blank(schema.data, schema.data)) : '');
  const details = $derived(stored.data?.details);
  const canEdit = $derived(mayWrite(kind));

  const firstKind = untrack(() => kind.name);
  const restored = restoredDraft(firstKind);
  /** The base is fixed when editing starts, so that the node notices changes made meanwhile. */
  let draft = $state.raw(restored);
  let form = $state<HTMLFormElement>();
  let diffs = $state<Record<string, string>>({});
  const text = $derived(draft?.text ?? details?.text ?? initial);
  const hasSecrets = $derived(pendingSecrets(text).length > 0);
  const isChanged = $derived(Boolean(draft) || hasSecrets);
  /** A secret is replaced at once and bound to the new text, so the active version could no longer send. */
  const mustActivate = $derived(hasSecrets && Boolean(details?.active_version));
  guardUnsaved(() => (isChanged ? text : undefined), firstKind);
  keepOnSignIn(() => ({ base: draft?.base }));

  function edit(next: string) {
    draft = { text: next, base: draft?.base ?? details?.base ?? [] };
  }

  const change = action(async (request: () => Promise<{ warnings?: string[] }>, done: string) => {
    const { warnings = [] } = await request();
    await stored.reload();
    toast([done, ...warnings].join('; '));
  });

  function discard() {
    draft = undefined;
    forgetSecrets();
  }

  function save(activate: boolean) {
    if (!form?.reportValidity()) return;
    const request = async () => {
      await saveWithSecrets(kind.name, id, text, draft?.base ?? details?.base ?? [], activate);
      draft = undefined;
      return {};
    };
    return change.run(request, activate ? 'Saved and activated' : 'Saved');
  }

  const switchTo = (verb: 'activate' | 'deactivate' | 'rollback', done: string, version?: string) =>
    change.run(() => documents.switchDocument(kind.name, id, verb, version), done);

  const consequence = $derived(CONSEQUENCES[kind.name] ?? '');

  async function deactivate() {
    const message = `It has no effect on any node until it is activated again. ${consequence}`;
    if (await confirm({ title: `Deactivate ${id}?`, message, action: 'Deactivate', danger: true })) {
      await switchTo('deactivate', 'Deactivated');
    }
  }

  async function remove(current: documents.Summary) {
    const message = `It is deleted on every node. ${consequence}`;
    const question = { title: `Delete ${id}?`, message, action: 'Delete' };
    if (!(await confirm({ ...question, danger: true }))) return;
    if (!(await change.run(() => documents.deleteDocument(kind.name, current), 'Deleted'))) return;
    draft = undefined;
    await navigate(listPath ?? documents.documentPath(kind.name));
  }

  async function compare(version: string) {
    diffs[version] = await documents.getDiff(kind.name, id, version);
  }
</script>

<Loaded resource={stored}>
  {#snippet children({ versions })}
    {#if details?.conflicts.length}
      <Notice tone="warn">
        <p>
          Several nodes changed {details.conflicts.join(', ')} at once. The editor has the value from {details.by}. Save
          to resolve the conflict.
        </p>
        {#each details.alternatives as other (other.version)}
          {#if !other.text}
            <p>It was also deleted on {other.by}.</p>
          {:else if canEdit}
            <button type="button" class="button" onclick={() => edit(other.text)}>Use the value from {other.by}</button>
          {/if}
        {/each}
      </Notice>
    {:else if details?.state === 'pending'}
      <Notice tone="warn">The text below is saved, but another version is active.</Notice>
    {:else if details?.state === 'deleted'}
      <Notice>This document is deleted. Roll back to a version to restore it.</Notice>
    {/if}
    {#if details}{@render above?.(details)}{/if}
    <div class="columns">
      <Card title="Content">
        {#if restored && draft === restored}
          <Notice tone="warn">This is unsaved text from the address of this page, not the stored document.</Notice>
        {/if}
        <Loaded resource={schema}>
          {#snippet children(loaded)}
            <form class="stack" inert={change.busy} bind:this={form} onsubmit={(event) => event.preventDefault()}>
              <DocumentFields
                kind={kind.name}
                schema={loaded}
                {id}
                bind:text={() => text, edit}
                isNew={!details}
                readonly={!canEdit}
                attempted={Boolean(change.error)}
              />
            </form>
          {/snippet}
        </Loaded>
        <ErrorMessage error={change.error} />
        <Remedy problem={change.error?.message} />
        {#if canEdit}
          <div class="row">
            {#if kind.needs_activation}
              <button type="button" class="button primary" onclick={() => save(true)}>Save and activate</button>
            {/if}
            {#if !mustActivate}
              <button type="button" class={['button', { primary: !kind.needs_activation }]} onclick={() => save(false)}>
                Save
              </button>
            {/if}
            {#if isChanged}
              <button type="button" class="button ghost" onclick={discard}>Discard changes</button>
            {/if}
            {#if details?.active_version}
              <button type="button" class="button" onclick={deactivate}> Deactivate </button>
            {/if}
            {#if details && details.state !== 'deleted'}
              <button type="button" class="button danger" onclick={() => remove(details)}>Delete</button>
            {/if}
          </div>
        {/if}
      </Card>
      <Card title="Versions">
        {#each versions.toReversed() as { version, base, at, by, text: content } (version)}
          <div class="stack">
            <p>
              {content ? (base.length > 1 ? 'Merged' : 'Saved') : 'Deleted'} on {by} at <Time value={at} />
              <code>{documents.shortVersion(version)}</code>
              {#if version === details?.active_version}<span class="badge">Active</span>{/if}
            </p>
            <div class="row">
              {#if diffs[version] === undefined}
                <button type="button" class="button" onclick={() => compare(version).catch(toast.error)}>
                  Show changes
                </button>
              {/if}
              {#if canEdit && content && !details?.base.includes(version)}
                <button type="button" class="button" onclick={() => switchTo('rollback', 'Rolled back', version)}>
                  Roll back to this
                </button>
              {/if}
            </div>
            {#if diffs[version] !== undefined}<CodeBlock code={diffs[version]} label="changes" />{/if}
          </div>
        {:else}
          <p class="muted">This document has not been saved yet.</p>
        {/each}
      </Card>
    </div>
    {@render below?.(text)}
  {/snippet}
</Loaded>
