<!-- Swaps one shift of each of two people. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type { OverridesChanged } from '#lib/api/types.ts';
  import { fromWall } from '#lib/time-zone.ts';
  import { Dialog, Field } from '#lib/ui/index.ts';
  import { swapShifts } from './api';

  interface Props {
    id: string;
    zone: string;
    people: string[];
    ondone: (changed: OverridesChanged) => void;
    onclose: () => void;
  }
  let { id, zone, people, ondone, onclose }: Props = $props();

  const sides = $state(['First', 'Second'].map((label) => ({ label, person: '', at: '' })));
  const options = $derived(people.map((value) => ({ value, label: value })));
  const time = (wall: string) => (wall ? new Date(fromWall(wall, zone)).toJSON() : null);

  const save = action(async () => {
    const [one, other] = sides;
    ondone(
      await swapShifts(id, { person: one.person, at: time(one.at), other: other.person, other_at: time(other.at) }),
    );
  });
</script>

<Dialog open title="Swap shifts" submitLabel="Swap" onsubmit={save.run} busy={save.busy} error={save.error} {onclose}>
  <p>Each takes one shift of the other: the current or next one, unless you give a time in {zone}.</p>
  {#each sides as side (side.label)}
    <Field label="{side.label} person" bind:value={side.person} {options} required />
    <Field label="{side.label} shift at or after" type="datetime-local" bind:value={side.at} />
  {/each}
</Dialog>
