<!-- A rule as a form or as YAML, beside its backtest. Both edit the same text. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import YamlEditor from '#lib/documents/YamlEditor.svelte';
  import { Card, Field, Notice, Tabs, Text } from '#lib/ui/index.ts';
  import Backtest from './Backtest.svelte';
  import { groupFields, idOf } from './draft';
  import { asText, openForm, textOf, type Form } from './form';
  import { metricFileId } from './metric-draft';
  import MetricBacktest from './MetricBacktest.svelte';
  import MetricForm from './MetricForm.svelte';
  import Recipients from './Recipients.svelte';
  import RuleForm from './RuleForm.svelte';
  import RulePreview from './RulePreview.svelte';

  interface Props {
    form: Form;
    /** Of a stored rule. */
    id?: string;
    readonly?: boolean;
    onsubmit: (event: SubmitEvent) => void;
    /** The messages and buttons below the fields. */
    children: Snippet;
  }
  let { form = $bindable(), id, readonly = false, onsubmit, children }: Props = $props();

  const VIEWS = [
    { id: 'form', label: 'Form' },
    { id: 'yaml', label: 'YAML' },
  ] as const;

  let view = $state<'form' | 'yaml'>('form');
  let element: HTMLFormElement;
  const text = $derived(textOf(form));
  const alertIndex = $derived(form.kind === 'metrics' ? form.source?.index : undefined);

  function editYaml(next: string) {
    // The editor must not vanish when a keystroke makes the text fit the form.
    view = 'yaml';
    form = openForm(next, alertIndex);
  }

  function submit(event: SubmitEvent) {
    event.preventDefault();
    onsubmit(event);
  }

  export function focus() {
    element.querySelector<HTMLElement>('input, textarea')?.focus();
  }
</script>

<div class="definition">
  <form bind:this={element} onsubmit={submit}>
    <Card title="Definition">
      {#snippet actions()}<Tabs label="Edit as" tabs={VIEWS} bind:value={view} />{/snippet}
      {#if form.kind === 'none' || view === 'yaml'}
        {#if form.kind === 'none' && view === 'form'}
          <Notice>The form cannot show this rule, because <Text text={form.reason} />. Here is its YAML.</Notice>
        {/if}
        <YamlEditor kind="rules" noun="rule" bind:value={() => text, editYaml} {readonly} />
      {:else}
        {#if form.kind === 'metrics' && form.source && form.source.alerts.length > 1}
          <Field
            label="Alert"
            hint="This file has {form.source.alerts.length} alerts, which are saved together."
            options={form.source.alerts.map(({ rule }, index) => ({ value: String(index), label: asText(rule.alert) }))}
            bind:value={() => String(alertIndex), (index) => (form = openForm(text, Number(index)))}
          />
        {/if}
        <fieldset class="stack" disabled={readonly}>
          {#if form.kind === 'metrics'}<MetricForm bind:draft={form.draft} />
          {:else}<RuleForm bind:draft={form.draft} />{/if}
        </fieldset>
        {#if form.source?.otherKeys.length}
          <p class="note">
            The YAML also sets <code><Text text={form.source.otherKeys.join(', ')} /></code>, which the form keeps.
          </p>
        {/if}
      {/if}
      {@render children()}
    </Card>
  </form>
  <div class="stack">
    {#if form.kind === 'metrics'}
      <MetricBacktest {form} id={id ?? (form.source?.id || metricFileId(form.draft.title))} />
    {:else if !/^\s*groups:/m.test(text)}
      {#if form.kind === 'events'}<RulePreview draft={form.draft} />{/if}
      <Backtest {text} />
      {#if form.kind === 'events'}
        {const { title, level } = $derived(form.draft)}
        <Recipients
          incidents={[{ alertname: title, severity: level, rule: id ?? (form.source?.id || idOf(title)) }]}
          unknownLabels={[...new Set(['host', ...groupFields(form.draft)])]}
        />
      {/if}
    {/if}
  </div>
</div>

<style>
  .definition {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(100%, 30rem), 1fr));
    align-items: start;
    gap: var(--s4);
  }
  .definition > .stack {
    gap: var(--s4);
  }
</style>
