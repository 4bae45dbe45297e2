<!-- Links to all logs, traces and metrics of a service or a host. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import type { TimeRange } from '#lib/time-range.ts';
  import { machineVariables } from './panels';
  import { filterOf, type Profile } from './profile';

  let { profile, range }: { profile: Profile; range: TimeRange } = $props();
</script>

{#if profile.hasLogs}<a class="button" href={href('/search', { q: filterOf(profile), ...range })}>All logs</a>{/if}
{#if profile.hasSpans && profile.kind === 'service'}
  <a class="button" href={href('/traces', { service: profile.name, ...range })}>All traces</a>
{/if}
{#if profile.machine}
  {const { host, node } = $derived(machineVariables(profile.machine))}
  <a class="button" href={href('/dashboards/builtin:hosts', { 'var-host': host, 'var-node': node, ...range })}>
    All metrics
  </a>
{:else if profile.metrics.length > 0}
  <a class="button" href={href('/explore', { q: `{${profile.matchers}}`, view: 'table', ...range })}>All metrics</a>
{/if}
