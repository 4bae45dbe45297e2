<!-- Form fields for a role and the events that it is limited to. -->
<script lang="ts">
  import MatchCount from '#lib/search/MatchCount.svelte';
  import { Checkbox, Field } from '#lib/ui/index.ts';
  import Choices from './Choices.svelte';
  import { ROLES, takesScope, type GrantDraft } from './grant';

  /** `none` describes what having no role means; without it, a role is required. */
  let { draft = $bindable(), none }: { draft: GrantDraft; none?: string } = $props();

  const CLASSES = [
    { value: 'logs', label: 'Logs' },
    { value: 'metrics', label: 'Metrics' },
    { value: 'traces', label: 'Traces' },
    { value: 'findings', label: 'Findings' },
    { value: 'audit', label: 'Audit events' },
  ];
  const roles = $derived(none ? [{ value: 'none', label: 'No role', description: none }, ...ROLES] : ROLES);
</script>

<Field
  label="Role"
  options={roles}
  hint={roles.find(({ value }) => value === draft.role)?.description}
  bind:value={draft.role}
/>
{#if takesScope(draft.role)}
  <Checkbox label="Limit access to some events" bind:checked={draft.limited} />
  {#if draft.limited}
    <Field
      label="Filter"
      hint="Only matching events are visible; incidents, rules and saved dashboards are not. Filters are stored permanently, so keep personal data out of them."
      placeholder="team:=blue"
      mono
      bind:value={draft.filter}
    />
    <MatchCount filter={draft.filter} />
    <Choices legend="Event classes" options={CLASSES} bind:chosen={draft.classes} />
  {/if}
{/if}
