<!-- Lists the incidents that a set of matchers would silence. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { listIncidents } from './api';
  import { debounced } from './debounced.svelte';
  import IncidentSeverity from './IncidentSeverity.svelte';
  import { describeIncident } from './labels';

  let { tests }: { tests: string[] } = $props();

  const SHOWN = 5;
  const typed = debounced(() => tests);
  const matches = resource(
    async (signal) => (typed.value.length ? listIncidents({ label: typed.value, limit: 1000 }, signal) : null),
    { live: ['incidents'] },
  );
  const unresolved = $derived(matches.data?.incidents.filter(({ state }) => state !== 'resolved') ?? []);
</script>

<div role="status">
  {#if tests.length && (typed.value !== tests || matches.outdated)}
    <p class="muted">Checking…</p>
  {:else if matches.error}
    <p class="error">{matches.error.message}</p>
  {:else if matches.data}
    {const resolved = $derived(matches.data.incidents.length - unresolved.length)}
    <h3>Matches {matches.data.more ? 'at least' : ''} {plural(unresolved.length, 'unresolved incident')}</h3>
    <ul>
      {#each unresolved.slice(0, SHOWN) as incident (incident.id)}
        <li><span>{describeIncident(incident)}</span><IncidentSeverity severity={incident.severity} /></li>
      {/each}
      {#if unresolved.length > SHOWN}<li>and {unresolved.length - SHOWN} more</li>{/if}
    </ul>
    <p class="note">
      {#if resolved}It also matches {plural(resolved, 'resolved incident')}.{/if}
      New incidents that match are recorded, but nobody is notified.
    </p>
  {:else}
    <p class="muted">Enter a matcher to preview the incidents that it silences.</p>
  {/if}
</div>

<style>
  div {
    display: grid;
    gap: var(--s1);
    padding: var(--s3);
    border-radius: var(--round-small);
    background: var(--inset);
    overflow-wrap: anywhere;
  }
  li {
    display: flex;
    gap: var(--s3);
    align-items: start;
    justify-content: space-between;
    padding-block: 2px;
  }
  .error {
    color: var(--bad-text);
  }
</style>
