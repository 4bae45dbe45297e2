<!-- A button and dialog that write a section for the configuration file. No value typed here leaves the browser. -->
<script lang="ts">
  import FileChange from '#lib/fleet/FileChange.svelte';
  import { Dialog, Field, Icon } from '#lib/ui/index.ts';
  import type { Snippet } from 'svelte';
  import { toYaml, type Template } from './templates';

  type Props = { title: string; templates: Template[]; children: Snippet };
  let { title, templates, children }: Props = $props();

  let open = $state(false);
  let chosen = $state('0');
  let values = $state<Record<string, string>>({});
  const template = $derived(templates[Number(chosen)]);
  const options = $derived(templates.map(({ label }, index) => ({ value: String(index), label })));
  const setting = $derived(template.path.join('.'));

  function choose(value: string) {
    chosen = value;
    values = {};
  }
</script>

<button class="button" type="button" onclick={() => (open = true)}><Icon name="plus" />{title}</button>

<Dialog bind:open {title} wide>
  <Field label="Type" {options} bind:value={() => chosen, choose} />
  {#if template}
    {#each template.inputs as { key, label, example, hint } (key)}
      <Field
        {label}
        {hint}
        placeholder={example}
        autocomplete="off"
        spellcheck={false}
        bind:value={() => values[key] ?? '', (value) => (values[key] = value)}
      />
    {/each}
    <p>{@render children()}</p>
    <FileChange lines={toYaml(template, values)} {setting} />
  {/if}
</Dialog>
