<!-- Two weeks of one schedule, with its overrides and the ways to change them. -->
<script lang="ts">
  import { page } from '$app/state';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import type { OverridesChanged, ScheduleOverride, ScheduleStatus } from '#lib/api/types.ts';
  import { documentPath } from '#lib/documents/api.ts';
  import { href, setParams } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { addDays, currentZone, knownZone, toWall } from '#lib/time-zone.ts';
  import { Card, confirm, ErrorMessage, Field, Loaded, now, Table, toast } from '#lib/ui/index.ts';
  import { describeOverride, getShifts, removeOverride } from './api';
  import { daysFrom, HOUR, isDate, showTime, type Span } from './calendar';
  import Calendar from './Calendar.svelte';
  import OverrideDialog from './OverrideDialog.svelte';
  import SwapDialog from './SwapDialog.svelte';

  let { schedule, onchange }: { schedule: ScheduleStatus; onchange: (warnings: string[]) => void } = $props();

  const DAYS = 14;
  const mayChange = $derived(session.can('operateAll'));
  const id = $derived(schedule.id);
  const zone = $derived(knownZone(page.url.searchParams.get('zone') ?? schedule.zone));
  const zones = $derived([...new Set([knownZone(schedule.zone), currentZone(), 'UTC', zone])]);
  const asked = $derived(page.url.searchParams.get('from') ?? '');
  const first = $derived(isDate(asked) ? asked : toWall(now(), zone).slice(0, 10));
  const days = $derived(daysFrom(first, DAYS, zone));
  const shifts = resource((signal) => getShifts(id, { from: days[0].from, to: days[DAYS - 1].to }, signal), {
    live: ['documents'],
  });
  const people = $derived(shifts.data?.people ?? []);
  let selected = $state.raw<Span>();
  let swapping = $state(false);

  function close() {
    selected = undefined;
    swapping = false;
  }

  function done({ warnings }: OverridesChanged) {
    close();
    toast(['The schedule is changed.', ...warnings.map((warning) => `Note: ${warning}.`)].join(' '));
    onchange(warnings);
    void shifts.reload();
  }

  const remove = action(async (override: ScheduleOverride) => {
    const message = `${describeOverride(override)} from ${showTime(override.from, zone)}.`;
    if (await confirm({ title: 'Remove this override?', message, action: 'Remove', danger: true })) {
      done(await removeOverride(id, override.id));
    }
  });

  function overrideNow() {
    const from = Math.floor(Date.now() / 60_000) * 60_000;
    selected = { from, to: from + 8 * HOUR };
  }
</script>

<Card title={schedule.name}>
  {#snippet actions()}
    {#if mayChange}
      <button class="button" onclick={overrideNow}>Add override</button>
      <button class="button" onclick={() => (swapping = true)}>Swap shifts</button>
    {/if}
    <a class="button" href={href(documentPath('schedules', id))}>{mayChange ? 'Edit' : 'Definition'}</a>
  {/snippet}
  <div class="row controls">
    <div class="row">
      <button class="button" onclick={() => setParams({ from: addDays(first, -DAYS) })}>Earlier</button>
      <button class="button" onclick={() => setParams({ from: null })}>Today</button>
      <button class="button" onclick={() => setParams({ from: addDays(first, DAYS) })}>Later</button>
    </div>
    <Field
      label="Show times in"
      bind:value={() => zone, (value) => setParams({ zone: value })}
      options={zones.map((value) => ({ value, label: value }))}
    />
  </div>
  <Loaded resource={shifts}>
    {#snippet children(data)}
      <Calendar {data} {days} {zone} onselect={mayChange ? (span) => (selected = span) : undefined} />
    {/snippet}
  </Loaded>
</Card>

<ErrorMessage error={remove.error} />
{#if shifts.data?.overrides.length}
  <Card title="Overrides in these days" flush>
    <Table
      label="Overrides"
      columns={['Change', 'From', 'To', { label: 'Actions', hidden: true }]}
      rows={shifts.data.overrides}
    >
      {#snippet row(override)}
        <td>{describeOverride(override)}</td>
        <td>{showTime(override.from, zone)}</td>
        <td>{showTime(override.to, zone)}</td>
        <td>
          {#if mayChange}<button class="button" onclick={() => remove.run(override)}>Remove</button>{/if}
        </td>
      {/snippet}
    </Table>
  </Card>
{/if}

{#if selected}<OverrideDialog {id} span={selected} {zone} {people} ondone={done} onclose={close} />{/if}
{#if swapping}<SwapDialog {id} {zone} {people} ondone={done} onclose={close} />{/if}

<style>
  .controls {
    align-items: end;
    justify-content: space-between;
  }
</style>
