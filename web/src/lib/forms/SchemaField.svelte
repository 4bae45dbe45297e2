<!-- Chooses the control for one value of a document. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { useForm, type ControlProps } from './context';
  import Group from './Group.svelte';
  import ListControl from './ListControl.svelte';
  import MapControl from './MapControl.svelte';
  import MatcherControl from './MatcherControl.svelte';
  import ObjectFields from './ObjectFields.svelte';
  import { controlOf, fits } from './schema';
  import SecretControl from './SecretControl.svelte';
  import ValueControl from './ValueControl.svelte';
  import ValuesControl from './ValuesControl.svelte';

  interface Props extends ControlProps {
    /** The buttons of an item of a list. */
    actions?: Snippet;
  }
  let { schema, path, label, required = false, clear, actions }: Props = $props();

  const CONTROLS = {
    secret: SecretControl,
    matcher: MatcherControl,
    value: ValueControl,
    values: ValuesControl,
    list: ListControl,
    map: MapControl,
  };

  const form = useForm();
  const control = $derived(controlOf(form.root, schema));
  const error = $derived(form.errorAt(path));
  const isShown = $derived(fits(control, schema, form.draft.get(path)));
  const isWide = $derived(schema['x-wide'] || schema.format === 'text' || !['value', 'values'].includes(control));
  $effect(() => form.show(path));

  /** An object that loses its last field goes too, unless it was added on purpose. */
  function onempty() {
    const isKept = required || actions || schema['x-part'];
    if (isKept) form.edit((draft) => draft.set(path, schema['x-empty'] ?? {}));
    else clear();
  }
</script>

<div class={{ 'form-wide': isWide }}>
  {#if !isShown}
    <Group {label} {error} {actions} hint="This value can be edited only as YAML." />
  {:else if control === 'object'}
    <Group {label} {error} {actions} hint={schema.description} boxed={Boolean(actions)}>
      <ObjectFields {schema} {path} {onempty} />
    </Group>
  {:else}
    {const Control = $derived(CONTROLS[control])}
    <div class={{ item: actions }}>
      <div class="control"><Control {schema} {path} {label} {required} {error} {clear} /></div>
      {#if actions}<div class="row">{@render actions()}</div>{/if}
    </div>
  {/if}
</div>

<style>
  .item {
    display: flex;
    align-items: start;
    gap: var(--s1);
  }
  .control {
    flex: 1;
    min-width: 0;
  }
  .row {
    padding-top: 1lh;
  }
</style>
