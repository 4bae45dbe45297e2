<!-- Edits the overrides of a panel: which series each is for, and what it changes. -->
<script lang="ts">
  import { capitalize } from '#lib/format.ts';
  import { including, type Options } from '#lib/rules/options.ts';
  import { Field, Icon } from '#lib/ui/index.ts';
  import { AXES, LINE_STYLES, lookKeysOf, type Look, type Override } from './overrides';
  import { OVERRIDES_MAX, type MetricQuery } from './schema';
  import { COLOR_NAMES } from './strokes';
  import { UNIT_OPTIONS } from './units';

  interface Props {
    overrides: Override[];
    type: string;
    queries: MetricQuery[];
  }
  let { overrides = $bindable(), type, queries }: Props = $props();

  const optionsOf = (values: readonly string[]) => values.map((value) => ({ value, label: capitalize(value) }));
  const YES_OR_NO = [
    { value: 'true', label: 'Yes' },
    { value: 'false', label: 'No' },
  ];
  const FIELDS: Record<keyof Look, { label: string; options?: Options }> = {
    rename: { label: 'Display name' },
    unit: { label: 'Measured in', options: UNIT_OPTIONS },
    hidden: { label: 'Hidden', options: YES_OR_NO },
    color: { label: 'Colour', options: optionsOf(COLOR_NAMES) },
    axis: { label: 'Axis', options: optionsOf(AXES) },
    line: { label: 'Line', options: optionsOf(LINE_STYLES) },
    stacked: { label: 'Stacked', options: YES_OR_NO },
    negative: { label: 'Below the axis', options: YES_OR_NO },
  };
  const QUERY = 'query:';

  const subject = $derived(type === 'table' ? 'columns' : 'series');
  const matchOptions = $derived([
    { value: 'name', label: 'One name' },
    { value: 'regex', label: 'Names that match' },
    ...queries.map(({ id }, index) => ({ value: QUERY + id, label: `Query ${index + 1}` })),
    { value: 'all', label: `All ${subject}` },
  ]);

  function matchOf({ name, regex, query }: Override): string {
    if (query !== undefined) return QUERY + query;
    if (regex !== undefined) return 'regex';
    return name === undefined ? 'all' : 'name';
  }

  function update(index: number, changes: Override) {
    overrides = overrides.with(index, { ...overrides[index], ...changes });
  }

  function setMatch(index: number, match: string) {
    const text = overrides[index].name ?? overrides[index].regex ?? '';
    update(index, {
      name: match === 'name' ? text : undefined,
      regex: match === 'regex' ? text : undefined,
      query: match.startsWith(QUERY) ? match.slice(QUERY.length) : undefined,
    });
  }

  function setLook(index: number, key: keyof Look, text: string) {
    const value = FIELDS[key].options === YES_OR_NO ? text === 'true' : text;
    update(index, { [key]: text === '' ? undefined : value });
  }
</script>

<details>
  <summary>Overrides for single {subject} ({overrides.length})</summary>
  <div class="stack">
    {#each overrides as override, index (index)}
      {const match = $derived(matchOf(override))}
      <fieldset>
        <legend>Override {index + 1}</legend>
        <Field
          label="Applies to"
          options={including(matchOptions, match, 'A removed query')}
          bind:value={() => match, (chosen) => setMatch(index, chosen)}
        />
        {#if match === 'name' || match === 'regex'}
          <Field
            label={match === 'name' ? 'Original name' : 'Regular expression'}
            mono
            bind:value={() => override[match] ?? '', (text) => update(index, { [match]: text })}
          />
        {/if}
        {#each lookKeysOf(type) as key (key)}
          {const { label, options } = $derived(FIELDS[key])}
          {const value = $derived(String(override[key] ?? ''))}
          <Field
            {label}
            options={options && including([{ value: '', label: 'Unchanged' }, ...options], value)}
            bind:value={() => value, (text) => setLook(index, key, text)}
          />
        {/each}
        <button class="button ghost" type="button" onclick={() => (overrides = overrides.toSpliced(index, 1))}>
          <Icon name="trash" />Remove <span class="sr-only">override {index + 1}</span>
        </button>
      </fieldset>
    {/each}
    {#if overrides.length < OVERRIDES_MAX}
      <div>
        <button class="button" type="button" onclick={() => (overrides = [...overrides, { name: '' }])}>
          <Icon name="plus" />Add override
        </button>
      </div>
    {/if}
  </div>
</details>

<style>
  fieldset {
    display: grid;
    grid-template-columns: repeat(auto-fill, minmax(min(100%, 150px), 1fr));
    align-items: end;
    gap: var(--s2) var(--s3);
    min-width: 0;
    padding: var(--s3);
    border: 1px solid var(--line);
    border-radius: var(--round);
  }
  legend {
    padding-inline: var(--s1);
  }
</style>
