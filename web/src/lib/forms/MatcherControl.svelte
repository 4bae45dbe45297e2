<!-- Edits a label matcher as a label, a comparison and a value. -->
<script lang="ts">
  import { Field } from '#lib/ui/index.ts';
  import { useForm, type ControlProps } from './context';
  import { readMatcher, writeMatcher, type Matcher } from './matcher';
  import TextInput from './TextInput.svelte';

  let { path, label, error }: ControlProps = $props();

  const OPERATORS = [
    { value: '=', label: 'is' },
    { value: '!=', label: 'is not' },
    { value: '=~', label: 'matches the pattern' },
    { value: '!~', label: 'does not match the pattern' },
  ];
  const LABELS = ['severity', 'rule', 'alertname', 'check', 'host', 'service', 'team'];
  const SEVERITIES = ['critical', 'high', 'medium', 'low', 'informational'];

  const id = $props.id();
  const form = useForm();
  const matcher = $derived(readMatcher(form.draft.text(path)));
  const change = (part: Partial<Matcher>) =>
    form.edit((draft) => draft.set(path, writeMatcher({ ...matcher, ...part })));
</script>

<div class="form-grid" role="group" aria-label={label}>
  <TextInput
    label="Label"
    required
    list="{id}-labels"
    placeholder="e.g. severity"
    value={matcher.label}
    write={(text) => change({ label: text.replace(/[=!].*/, '').trim() })}
  />
  <Field
    label="Comparison"
    options={OPERATORS}
    bind:value={() => matcher.operator, (operator) => change({ operator })}
  />
  <TextInput
    label="Value"
    {error}
    list={matcher.label === 'severity' ? `${id}-severities` : undefined}
    placeholder={matcher.operator.endsWith('~') ? 'e.g. high|critical' : 'e.g. critical'}
    value={matcher.value}
    write={(text) => change({ value: text.trim() })}
  />
</div>
<datalist id="{id}-labels">
  {#each LABELS as value (value)}<option {value}></option>{/each}
</datalist>
<datalist id="{id}-severities">
  {#each SEVERITIES as value (value)}<option {value}></option>{/each}
</datalist>
