<!-- Turns a list of events into a chart, or into a panel of a dashboard. -->
<script lang="ts">
  import type { EventPanel } from '#lib/dashboards/schema.ts';
  import { setParams } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { resolveTime } from '#lib/time-range.ts';
  import { bucketOffset } from '#lib/time-zone.ts';
  import { Icon, Popover } from '#lib/ui/index.ts';
  import type { Search } from './results.svelte';
  import { CLOSED_EVENT } from './url';
  import { fieldName, splitQuery, withPipe } from './vql';

  let { search, columns, stepSeconds }: { search: Search; columns: string[]; stepSeconds: number } = $props();

  let open = $state(false);
  let isAdding = $state(false);
  const fields = $derived(columns.filter((name) => name !== '_time' && name !== 'message'));
  const bucket = $derived(stepSeconds % 60 ? `${Math.ceil(stepSeconds)}s` : `${stepSeconds / 60}m`);

  function draw(by: string[]) {
    open = false;
    const offset = bucketOffset(Math.ceil(stepSeconds) * 1000, resolveTime(search.to) ?? Date.now());
    const keys = [`_time:${bucket}${offset}`, ...by.map(fieldName)].join(', ');
    const q = withPipe(splitQuery(search.q).events, `stats by (${keys}) count() as events`);
    void setParams({ q, live: null, patterns: null, ...CLOSED_EVENT });
  }

  function add() {
    open = false;
    isAdding = true;
  }
</script>

<Popover label="Chart" bare bind:open>
  {#snippet trigger()}<Icon name="chart" /><span data-label>Chart</span>{/snippet}
  <button class="menu-item" type="button" onclick={() => draw([])}>Count over time</button>
  {#each fields as field (field)}
    <button class="menu-item" type="button" onclick={() => draw([field])}>Count by {fieldName(field)}</button>
  {/each}
  {#if session.can('operateAll')}
    <button class="menu-item" type="button" onclick={add}>Add these lines to a dashboard…</button>
  {/if}
</Popover>
{#if isAdding}
  {#await import('#lib/dashboards/AddToDashboard.svelte') then { default: AddToDashboard }}
    {const eventClass = $derived(search.class as EventPanel['class'])}
    <AddToDashboard
      panel={{ title: 'Events', type: 'logs', query: search.q.trim() || '*', class: eventClass, width: 12 }}
      onclose={() => (isAdding = false)}
    />
  {/await}
{/if}
