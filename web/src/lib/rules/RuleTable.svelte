<!-- One page of the rule list. -->
<script lang="ts">
  import type { SvelteSet } from 'svelte/reactivity';
  import { sentence } from '#lib/format.ts';
  import IncidentSeverity from '#lib/incidents/IncidentSeverity.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Table, Time, Text } from '#lib/ui/index.ts';
  import { isMetricFile, rulePath, severityOf, type Rule } from './api';
  import RuleState from './RuleState.svelte';
  import RuleToggle from './RuleToggle.svelte';

  type Props = {
    rules: Rule[];
    selected: SvelteSet<string>;
    lastMatch: (id: string) => number | string;
    onchange: () => Promise<void>;
  };
  let { rules, selected, lastMatch, onchange }: Props = $props();

  const canEdit = $derived(session.can('operate'));
  const columns = $derived([
    ...['Rule', 'Severity', 'State', 'Last match', 'Edited'],
    ...(canEdit ? [{ label: 'Actions', hidden: true }] : []),
  ]);
</script>

<Table label="Rules" {columns} rows={rules} key={(rule) => rule.id} hasDetail={(rule) => rule.problems.length > 0}>
  {#snippet row(rule)}
    {const match = $derived(lastMatch(rule.id))}
    <th scope="row">
      <div>
        {#if canEdit}<label>
            <input
              type="checkbox"
              aria-label="Select {rule.title}"
              checked={selected.has(rule.id)}
              onchange={() => selected.delete(rule.id) || selected.add(rule.id)}
            />
          </label>{/if}
        <a class="link" href={href(rulePath(rule.id))}><Text text={rule.title || rule.id} /></a>
      </div>
    </th>
    <td>
      {#if isMetricFile(rule)}<span class="muted">Per alert</span>{:else}<IncidentSeverity
          severity={severityOf(rule)}
        />{/if}
    </td>
    <td><span class="row"><RuleState {rule} /></span></td>
    <td>
      {#if typeof match === 'number'}<Time value={match} format="ago" />{:else}<span class="muted">{match}</span>{/if}
    </td>
    <td class="muted"><Time value={rule.edited} format="ago" /></td>
    {#if canEdit}<td><RuleToggle {rule} {onchange} /></td>{/if}
  {/snippet}
  {#snippet detail(rule)}Line {rule.problems[0].line}: {sentence(rule.problems[0].message)}{/snippet}
</Table>

<style>
  th {
    width: 45%;
    overflow-wrap: anywhere;
  }
  div {
    display: flex;
    align-items: center;
  }
  label {
    display: grid;
    flex: none;
    place-items: center;
    width: var(--touch);
    height: var(--touch);
    margin-inline-start: calc(-1 * var(--s3));
    cursor: pointer;
  }
  input {
    width: 16px;
    height: 16px;
    accent-color: var(--accent);
  }
</style>
