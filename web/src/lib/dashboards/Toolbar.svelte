<!-- Variables, time range and refresh of a dashboard. Every change goes to the URL. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { setParams } from '#lib/nav.ts';
  import { moveRange } from '#lib/search/url.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { Icon, Notice, TimeRangePicker } from '#lib/ui/index.ts';
  import { dependentsOf } from './label-values';
  import { REFRESH_INTERVALS, type Panel } from './schema';
  import type { Binding } from './variables';
  import VariableInput from './VariableInput.svelte';
  import { ALL, variableParam, type View } from './view.svelte';

  let { view, panels, children }: { view: View; panels: Panel[]; children?: Snippet } = $props();

  let picking = $state(false);
  const move = (start: number, end: number) => setParams({ ...moveRange(view.range, start, end) });
  const zoomOut = () => move(-1, 1);
  shortcuts('Time range', [
    { keys: 't', label: 'Choose the time range', run: () => (picking = true) },
    { keys: '[', label: 'Earlier time range', run: () => move(-1, -1) },
    { keys: '-', label: 'Zoom out', run: zoomOut },
    { keys: ']', label: 'Later time range', run: () => move(1, 1) },
  ]);

  /** The values of variables that depend on this one may no longer exist. */
  function setVariable({ name, default: preset }: Binding, values: string[]) {
    const value = values.length === 0 && preset ? ALL : values;
    const cleared = dependentsOf(name, view.context?.bindings ?? []).map((other) => [variableParam(other), null]);
    void setParams({ ...Object.fromEntries(cleared), [variableParam(name)]: value });
  }

  function classesUsing(name: string): string[] {
    const users = panels.filter((panel) => 'query' in panel).filter((panel) => panel.query.includes(`$${name}`));
    return users.length > 0 ? [...new Set(users.map((panel) => panel.class))] : ['logs'];
  }
</script>

<div class="row toolbar">
  {#if view.context}
    {#each view.context.bindings.filter(({ hidden }) => !hidden) as binding (binding.name)}
      <VariableInput
        {binding}
        context={view.context}
        classes={classesUsing(binding.name)}
        onchange={(values) => setVariable(binding, values)}
      />
    {/each}
  {/if}
  <div class="row time">
    {@render children?.()}
    <TimeRangePicker range={view.range} onchange={({ from, to }) => setParams({ from, to })} bind:open={picking} />
    <button class="button" type="button" title="Zoom out" aria-label="Zoom out" onclick={zoomOut}>
      <Icon name="zoom-out" />
    </button>
    <button class="button" type="button" onclick={view.refresh}><Icon name="refresh" />Refresh</button>
    <select
      class="input"
      aria-label="Auto-refresh"
      value={view.every || 'off'}
      onchange={(event) => setParams({ refresh: event.currentTarget.value })}
    >
      <option value="off">Auto-refresh off</option>
      {#each REFRESH_INTERVALS as interval (interval)}<option value={interval}>Every {interval}</option>{/each}
    </select>
  </div>
</div>
{#if !view.isValid}<Notice tone="warn">The time range in the URL is not valid. Choose another one.</Notice>{/if}

<style>
  .toolbar {
    margin-bottom: calc(-1 * var(--s2));
  }
  select {
    width: auto;
  }
  @media (max-width: 699px) {
    .toolbar {
      margin-bottom: 0;
    }
    .row {
      row-gap: var(--s2);
    }
  }
  @media (min-width: 700px) {
    .time {
      margin-inline-start: auto;
    }
  }
</style>
