<!-- The home page: what is broken, who is on call, which nodes are behind, and what changed. -->
<script lang="ts">
  import { live } from '#lib/api/live.svelte.ts';
  import Changes from '#lib/home/Changes.svelte';
  import Checks from '#lib/home/Checks.svelte';
  import Incidents from '#lib/home/Incidents.svelte';
  import NodeProblems from '#lib/home/NodeProblems.svelte';
  import OnCall from '#lib/home/OnCall.svelte';
  import { findingsOf, watchOverview } from '#lib/home/overview.ts';
  import PathReminder from '#lib/home/PathReminder.svelte';
  import Sites from '#lib/home/Sites.svelte';
  import { verdict } from '#lib/home/verdict.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Page, Status } from '#lib/ui/index.ts';

  const overview = watchOverview();
  const { incidents, checks, fleet, schedules, sites } = overview;
  const connection = $derived({ problems: 0, isIncomplete: Boolean(live.unreachableSince) });
  const { tone, text } = $derived(verdict([...findingsOf(overview), connection]));
</script>

<Page title="Home">
  {#snippet status()}<p role="status"><Status {tone}>{text}</Status></p>{/snippet}
  {#if session.can('operateAll')}<PathReminder />{/if}
  <div class="columns">
    <div class="stack">
      <Incidents {incidents} />
      {#if checks}<Checks {checks} />{/if}
      {#if fleet}<NodeProblems {fleet} />{/if}
    </div>
    <div class="stack">
      {#if schedules}<OnCall {schedules} />{/if}
      <Sites {sites} />
      <Changes />
    </div>
  </div>
</Page>

<style>
  .columns {
    overflow-wrap: anywhere;
  }
</style>
