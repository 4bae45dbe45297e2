<!-- Edits a value that is a secret, or that the user may choose to keep as one. -->
<script lang="ts">
  import SecretField from '#lib/secrets/SecretField.svelte';
  import { Checkbox } from '#lib/ui/index.ts';
  import { untrack } from 'svelte';
  import { useForm, type ControlProps } from './context';
  import { hasType } from './schema';
  import ValueControl from './ValueControl.svelte';

  let { schema, path, label, required, error, clear }: ControlProps = $props();

  const form = useForm();
  const name = $derived(form.draft.text([...path, { key: 'secret' }]));
  const keys = $derived(path.flatMap((step) => (typeof step === 'number' ? [] : [step.key])));
  const isUrl = $derived(keys.at(-1) === 'url');
  const mayBePlain = $derived(hasType(schema, 'string'));
  let wantsSecret = $state(untrack(() => Boolean(name)));
  const isSecret = $derived(!mayBePlain || Boolean(name) || (wantsSecret && !form.draft.text(path)));

  function rename(secret: string) {
    if (secret) form.edit((draft) => draft.set(path, { secret }));
    else clear();
  }

  function keepSecret(isOn = false) {
    wantsSecret = isOn;
    clear();
  }
</script>

{#if isSecret}
  <SecretField
    {label}
    hint={schema.description}
    {error}
    {required}
    suggestedName={[...new Set([form.id, ...keys])].filter(Boolean).join('-')}
    {isUrl}
    fileOnly={schema['x-secret'] === 'file'}
    readonly={form.readonly}
    bind:name={() => name, rename}
  />
{:else}
  <ValueControl {schema} {path} {label} {required} {error} {clear} />
{/if}
{#if mayBePlain}<Checkbox label="Keep it secret" bind:checked={() => isSecret, keepSecret} />{/if}
