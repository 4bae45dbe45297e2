<!-- The fields of an object: its name and variant, the common fields, the parts to add, and the rest folded. -->
<script lang="ts">
  import { Field, Icon, Text } from '#lib/ui/index.ts';
  import { untrack, type Snippet } from 'svelte';
  import { useForm } from './context';
  import type { Path } from './draft';
  import Group from './Group.svelte';
  import { blank, blankFields, controlOf, isVariant, merge, resolve, variantsOf, type Schema } from './schema';
  import SchemaField from './SchemaField.svelte';

  interface Props {
    schema: Schema;
    path: Path;
    only?: string[];
    afterName?: Snippet;
    /** Called instead of removing the last field. */
    onempty?: () => void;
  }
  let { schema, path, only, afterName, onempty }: Props = $props();

  const form = useForm();
  const values = $derived(form.draft.fields(path, schema['x-main']));
  const pathTo = (key: string): Path => [...path, { key, main: schema['x-main'] }];

  const variants = $derived(variantsOf(form.root, schema));
  const variant = $derived(Object.keys(values).length ? variants.find((it) => isVariant(it, values)) : variants.at(0));
  const whole = $derived(merge(variant ?? {}, schema));
  const properties = $derived(
    (whole['x-order'] ?? []).map((name) => {
      const own = resolve(form.root, whole.properties?.[name]);
      const alias = own['x-alias'];
      return { name, key: alias && alias in values ? alias : name, own };
    }),
  );
  type Property = (typeof properties)[number];

  const isSet = ({ key }: Property) => key in values;
  const fields = $derived(properties.filter(({ key, own }) => own.type && (only?.includes(key) ?? true)));
  const nameField = $derived(fields.find(({ key }) => key === schema['x-name']));
  const parts = $derived(fields.filter(({ own }) => own['x-part']));
  const addable = $derived(parts.filter((part) => part.own.items || !isSet(part)));
  const common = $derived(fields.filter((it) => it !== nameField && !it.own['x-advanced'] && !it.own['x-part']));
  /** Plain fields come before those with a heading, to which they would seem to belong. */
  const rank = ({ own }: Property) => Number(['list', 'map', 'object'].includes(controlOf(form.root, own)));
  const advanced = $derived(fields.filter(({ own }) => own['x-advanced']).sort((a, b) => rank(a) - rank(b)));
  const yamlOnly = $derived(
    Object.keys(values).filter((key) => !properties.some((it) => it.key === key && (it.own.type || it.own.const))),
  );

  let showsAdvanced = $state(untrack(() => advanced.some(isSet)));
  let showsAddable = $state(false);

  function clear(key: string) {
    // A required key stays, because it may be what tells the variant.
    if (whole.required?.includes(key)) form.edit((draft) => draft.set(pathTo(key), null));
    else if (onempty && Object.keys(values).every((other) => other === key)) onempty();
    else form.edit((draft) => draft.remove(pathTo(key)));
  }

  /** Keeps what both variants have. */
  function choose(title: string | undefined) {
    const next = variants.find((it) => it.title === title);
    if (!next) return;
    const kept = merge(next, schema).properties ?? {};
    const outdated = properties.filter((it) => isSet(it) && (it.own.const || !(it.name in kept)));
    form.edit((draft) => {
      for (const { key } of outdated) draft.remove(pathTo(key));
      for (const [key, value] of Object.entries(blankFields(form.root, next))) {
        if (kept[key].const || draft.get(pathTo(key)) === null) draft.set(pathTo(key), value);
      }
    });
  }

  function add({ key, own }: Property) {
    const count = form.draft.items(pathTo(key)).length;
    if (count) form.edit((draft) => draft.set([...pathTo(key), count], blank(form.root, own.items)));
    else form.edit((draft) => draft.set(pathTo(key), blank(form.root, own)));
    showsAddable = false;
  }
</script>

{#snippet field({ key, own }: Property)}
  {#snippet remove()}
    <button type="button" class="button ghost" aria-label="Remove {own.title}" onclick={() => clear(key)}>
      <Icon name="trash" />
    </button>
  {/snippet}
  <SchemaField
    schema={own}
    path={pathTo(key)}
    label={only && own['x-part'] ? '' : (own.title ?? '')}
    required={whole.required?.includes(key)}
    clear={() => clear(key)}
    actions={own['x-part'] && own['x-order']?.length && !only ? remove : undefined}
  />
{/snippet}

{#snippet addButtons()}
  <div class="row">
    {#each addable as part (part.name)}
      <button type="button" class="button" aria-label="Add {part.own.title}" onclick={() => add(part)}>
        <Icon name="plus" />{part.own.title}
      </button>
    {/each}
  </div>
{/snippet}

<div class="form-grid">
  {#if nameField}{@render field(nameField)}{/if}
  {@render afterName?.()}
  {#if variants.length}
    {const options = $derived(variants.map(({ title = '' }) => ({ value: title, label: title })))}
    <Field
      label={schema['x-choice'] ?? 'Type'}
      options={variant ? options : [{ value: '', label: 'As in the YAML' }, ...options]}
      bind:value={() => variant?.title ?? '', choose}
    />
  {/if}
  {#each parts.filter(isSet) as part (part.name)}{@render field(part)}{/each}
  {#if addable.length && !form.readonly}
    <div class="form-wide">
      {#if parts.some(isSet)}
        <details bind:open={showsAddable}>
          <summary>{schema['x-parts']}</summary>
          {#if showsAddable}{@render addButtons()}{/if}
        </details>
      {:else}
        <Group label={schema['x-parts']}>{@render addButtons()}</Group>
      {/if}
    </div>
  {/if}
  {#each common as property (property.name)}{@render field(property)}{/each}
</div>
{#if advanced.length}
  <details bind:open={showsAdvanced}>
    <summary>
      More options {#if schema.title}<span class="muted">({schema.title.toLowerCase()})</span>{/if}
    </summary>
    {#if showsAdvanced}
      <div class="form-grid">
        {#each advanced as property (property.name)}{@render field(property)}{/each}
      </div>
    {/if}
  </details>
{/if}
{#if yamlOnly.length}<p class="note">
    Also set, and kept as it is in the YAML: <Text text={yamlOnly.join(', ')} />.
  </p>{/if}
