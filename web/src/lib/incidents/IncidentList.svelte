<!-- Incidents as linked rows, optionally with a checkbox each. -->
<script lang="ts">
  import type { SvelteSet } from 'svelte/reactivity';
  import { capitalize, plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { shortcuts } from '#lib/shortcuts.svelte.ts';
  import { Text, Time } from '#lib/ui/index.ts';
  import { incidentPath, type Incident } from './api';
  import IncidentSeverity from './IncidentSeverity.svelte';
  import { describeIncident, describeState, describeSubject } from './labels';

  let { incidents, selected }: { incidents: Incident[]; selected?: SvelteSet<string> } = $props();

  let list: HTMLElement;

  function move(step: number) {
    const links = [...list.querySelectorAll('a')];
    const current = links.findIndex((link) => link.parentElement?.contains(document.activeElement));
    links[Math.max(0, current + step)]?.focus();
  }

  shortcuts('Incidents', [
    { keys: 'j', label: 'Next incident', run: () => move(1) },
    { keys: 'k', label: 'Previous incident', run: () => move(-1) },
  ]);

  function owner({ assigned, taken_by, state }: Incident): string {
    if (assigned) return `assigned to ${assigned}`;
    if (state === 'acknowledged' && taken_by.length) return `by ${taken_by.join(', ')}`;
    return state === 'resolved' ? '' : 'unassigned';
  }
</script>

<ul bind:this={list} aria-label="Incidents">
  {#each incidents as incident (incident.id)}
    <li class={{ selected: selected?.has(incident.id) }}>
      {#if selected}
        <label>
          <input
            type="checkbox"
            checked={selected.has(incident.id)}
            onchange={() => selected.delete(incident.id) || selected.add(incident.id)}
          />
          <span class="sr-only">Select {describeIncident(incident)}</span>
        </label>
      {/if}
      <a href={href(incidentPath(incident.id))}>
        <span class="severity"><IncidentSeverity severity={incident.severity} /></span>
        <span class="title">
          <strong><Text text={incident.title} /></strong>
          <span class="mono muted"><Text text={describeSubject(incident)} /></span>
        </span>
        <span class="pair">
          <span class={{ open: incident.state === 'open' }}>{capitalize(describeState(incident))}</span>
          <span class="note">{owner(incident)}</span>
        </span>
        <span class="pair end">
          <Time value={incident.from} format="ago" />
          <span class="note">{incident.alert ? 'metric alert' : plural(incident.events, 'event')}</span>
        </span>
      </a>
    </li>
  {/each}
</ul>

<style>
  ul {
    container-type: inline-size;
  }
  li {
    display: flex;
    border-top: 1px solid var(--line);
  }
  li:first-child {
    border-top: 0;
  }
  li:hover {
    background: var(--inset);
  }
  li.selected {
    background: var(--selected);
  }
  label {
    display: grid;
    flex: none;
    place-items: center;
    width: var(--touch);
    cursor: pointer;
  }
  input {
    width: 16px;
    height: 16px;
    accent-color: var(--accent);
  }
  a {
    display: grid;
    flex: 1;
    grid-template-columns: 7.5rem minmax(0, 1fr) 11rem 7rem;
    gap: 0 var(--s3);
    align-items: center;
    min-width: 0;
    min-height: 56px;
    padding: var(--s2) var(--s4);
    color: inherit;
    text-decoration: none;
    outline-offset: -2px;
    overflow-wrap: anywhere;
  }
  label + a {
    padding-inline-start: 0;
  }
  a:hover strong {
    text-decoration: underline;
  }
  .title,
  .pair {
    display: grid;
  }
  .end {
    text-align: end;
  }
  .open {
    font-weight: var(--bold);
  }
  @container (max-width: 640px) {
    a {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .severity,
    .title {
      grid-column: 1 / -1;
    }
  }
</style>
