<!-- The fields that a schema describes. The YAML is their only state: they read it, and edit it in place. -->
<script lang="ts">
  import { live } from '#lib/api/live.svelte.ts';
  import type { Fault } from '#lib/documents/api.ts';
  import { readable } from '#lib/sites/text.ts';
  import { untrack, type Snippet } from 'svelte';
  import { SvelteSet } from 'svelte/reactivity';
  import { provideForm } from './context';
  import { Draft, pathId, type Path } from './draft';
  import { placeOf, withoutPlace } from './faults';
  import { LISTS, type Choice } from './lists';
  import ObjectFields from './ObjectFields.svelte';
  import { bodyPath, resolve, type ListName, type Schema } from './schema';

  interface Props {
    schema: Schema;
    text: string;
    id: string;
    isNew: boolean;
    readonly: boolean;
    /** The node's errors, and the text in which it found them. */
    checked?: { text: string; errors: Fault[] };
    /** Also shows the errors of what has not been filled in yet. */
    attempted: boolean;
    /** The top-level properties to show, if not all. */
    only?: string[];
    afterName?: Snippet;
  }
  let { schema, text = $bindable(), id, isNew, readonly, checked, attempted, only, afterName }: Props = $props();

  const draft = $derived(new Draft(text));
  const shown = new SvelteSet<Path>();
  const errors = $derived.by(() => {
    if (!checked?.errors.length) return [];
    const source = new Draft(checked.text);
    if (!source.isEditable) return [];
    return checked.errors.map((fault) => {
      const path = placeOf(fault, checked.text, source, [...shown]);
      return { place: pathId(path), message: fault.message, value: JSON.stringify(source.get(path)) };
    });
  });

  function errorAt(path: Path): string | undefined {
    const value = draft.get(path);
    const error = errors.find((it) => it.place === pathId(path) && it.value === JSON.stringify(value));
    if (!error || (!attempted && typeof value !== 'string')) return undefined;
    return value === null ? 'Fill this in.' : readable(withoutPlace(error.message));
  }

  // What a list lacks is added in another tab, so the lists are read again when the user returns.
  let requests = $state.raw<Partial<Record<ListName, Promise<Choice[]>>>>({});
  const reloadLists = () => (requests = {});
  $effect(() => live.subscribe(['documents'], reloadLists));

  provideForm({
    get root() {
      return schema;
    },
    get draft() {
      return draft;
    },
    get id() {
      return id;
    },
    get isNew() {
      return isNew;
    },
    get readonly() {
      return readonly;
    },
    edit(change) {
      const next = new Draft(text);
      change(next);
      text = next.toString();
    },
    show(path) {
      untrack(() => shown.add(path));
      return () => void shown.delete(path);
    },
    errorAt,
    choices(list) {
      const request = requests[list] ?? LISTS[list].load();
      requests[list] = request;
      return request;
    },
  });
</script>

<svelte:window onfocus={reloadLists} />

<fieldset class="stack" disabled={readonly}>
  {#if schema.description}<p class="note">{schema.description}</p>{/if}
  <ObjectFields schema={resolve(schema, schema)} path={bodyPath(schema, draft)} {only} {afterName} />
</fieldset>

<style>
  fieldset :global(.form-grid) {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 200px), 1fr));
    gap: var(--s3);
    align-items: start;
  }
  fieldset :global(.form-wide) {
    grid-column: 1 / -1;
  }
</style>
