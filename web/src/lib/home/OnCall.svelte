<!-- Who is on call now, and who is next. -->
<script lang="ts">
  import type { Resource } from '#lib/api/resource.svelte.ts';
  import type { ScheduleStatus } from '#lib/api/types.ts';
  import { href } from '#lib/nav.ts';
  import { names } from '#lib/schedules/api.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, Loaded, Status, Text, Time } from '#lib/ui/index.ts';
  import { scheduleProblem } from './overview';

  let { schedules }: { schedules: Resource<ScheduleStatus[]> } = $props();
</script>

<Card title="On call now">
  {#snippet actions()}<a class="link" href={href('/oncall')}>All schedules</a>{/snippet}
  <Loaded resource={schedules}>
    {#snippet children(all)}
      {#each all as schedule (schedule.id)}
        {const { id, name, on_call, next, unreachable = [] } = $derived(schedule)}
        {const problem = $derived(scheduleProblem(schedule))}
        <div>
          <p>
            <strong><Text text={names(on_call)} /></strong> for
            <a href={href('/oncall', { schedule: id })}><Text text={name} /></a>
          </p>
          {#if next}
            <p class="note">Next: <Text text={names(next.on_call)} />, <Time value={next.from} format="ago" /></p>
          {/if}
          {#if problem}<Status tone="bad">{problem}</Status>{/if}
          {#each unreachable as reason (reason)}<p class="note"><Text text={readable(reason)} /></p>{/each}
        </div>
      {:else}
        <p class="muted">There is no schedule yet.</p>
      {/each}
    {/snippet}
  </Loaded>
</Card>
