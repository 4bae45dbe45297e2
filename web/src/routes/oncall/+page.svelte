<!-- Who is on call now in every schedule, and the calendar of one. -->
<script lang="ts">
  import { page } from '$app/state';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { ScheduleImported } from '#lib/api/types.ts';
  import DocumentForm from '#lib/forms/DocumentForm.svelte';
  import { href, navigate } from '#lib/nav.ts';
  import DrillDialog from '#lib/paging/DrillDialog.svelte';
  import { listSchedules, names } from '#lib/schedules/api.ts';
  import FeedDialog from '#lib/schedules/FeedDialog.svelte';
  import ImportDialog from '#lib/schedules/ImportDialog.svelte';
  import ScheduleView from '#lib/schedules/ScheduleView.svelte';
  import Warnings from '#lib/schedules/Warnings.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Empty, Loaded, Page, Status, Table, Time } from '#lib/ui/index.ts';

  // A handover changes no document, so the list is also read again by the clock.
  const schedules = resource(listSchedules, { live: ['documents'], everyMs: 15_000 });
  const shownId = $derived(page.url.searchParams.get('schedule') ?? schedules.data?.at(0)?.id);
  const shown = $derived(schedules.data?.find(({ id }) => id === shownId));
  let dialog = $state<'import' | 'feed' | 'drill'>();
  let lastChange = $state.raw<{ id: string; warnings: string[] }>();
  const onclose = () => (dialog = undefined);

  async function changed(id: string, warnings: string[]) {
    lastChange = { id, warnings };
    await schedules.reload();
  }

  async function created({ schedule, warnings }: ScheduleImported) {
    await changed(schedule.id, warnings);
    await navigate('/oncall', { schedule: schedule.id });
    onclose();
  }

  async function saved(id: string) {
    await schedules.reload();
    await navigate('/oncall', { schedule: id });
  }
</script>

<Page title="Schedules">
  {#snippet actions()}
    {#if schedules.data?.length}<button class="button" onclick={() => (dialog = 'feed')}>Calendar feed</button>{/if}
    {#if session.can('operateAll')}
      <button class="button" onclick={() => (dialog = 'drill')}>Fire drill</button>
      <button class="button" onclick={() => (dialog = 'import')}>Import</button>
      <button class="button primary" onclick={() => navigate('/oncall', { new: 1 })}>New schedule</button>
    {/if}
  {/snippet}
  <Loaded resource={schedules}>
    {#snippet children(rows)}
      {#if page.url.searchParams.has('new') && session.can('operateAll')}
        <DocumentForm heading="New schedule" kind="schedules" onsaved={saved}>
          {#snippet actions()}<a class="button ghost" href={href('/oncall')}>Cancel</a>{/snippet}
        </DocumentForm>
      {:else if rows.length}
        <Card flush>
          <Table
            label="Schedules"
            columns={['Schedule', 'On call now', 'Next', 'Next 14 days']}
            {rows}
            key={({ id }) => id}
          >
            {#snippet row({ id, name, on_call, next, gap, expect_gaps, unreachable, conflicts, error })}
              <td><a class="link" href={href('/oncall', { schedule: id })} aria-current={id === shownId}>{name}</a></td>
              <td><strong>{names(on_call)}</strong></td>
              <td>
                {#if next}<span>{names(next.on_call)}, <Time value={next.from} format="ago" /></span>{/if}
              </td>
              <td>
                {#if error}
                  <Status tone="bad">Cannot be used</Status>
                {:else if unreachable?.length && (!gap || expect_gaps)}
                  <Status tone="bad">Not covered</Status>
                  {#each unreachable as reason (reason)}<div class="note">{reason.replaceAll('`', '')}</div>{/each}
                {:else if gap}
                  <Status tone={expect_gaps ? 'neutral' : 'bad'}>
                    Gap {#if on_call.length}<Time value={gap.from} format="ago" />{:else}now{/if}
                  </Status>
                {:else}
                  <Status tone="good">Covered</Status>
                {/if}
                {#if conflicts.length}<Status tone="warn">Conflicting edits</Status>{/if}
              </td>
            {/snippet}
          </Table>
        </Card>
        {#if shown}
          <Warnings warnings={lastChange?.id === shown.id ? lastChange.warnings : []} />
          {#key shown.id}<ScheduleView schedule={shown} onchange={(warnings) => changed(shown.id, warnings)} />{/key}
        {:else}
          <Empty title="There is no such schedule">It was deleted, or has not been replicated here yet.</Empty>
        {/if}
      {:else}
        <Empty title="There are no schedules">
          A schedule says who is on call when. An operator can create one, or import it from a calendar, PagerDuty or
          Grafana OnCall.
        </Empty>
      {/if}
    {/snippet}
  </Loaded>
</Page>

{#if dialog === 'drill'}<DrillDialog {onclose} />{/if}
{#if dialog === 'import'}<ImportDialog ondone={created} {onclose} />{/if}
{#if dialog === 'feed'}<FeedDialog {onclose} />{/if}
