<!-- A flag on a chart where an incident began. Incidents that are close together share one. -->
<script lang="ts">
  import { formatZoned } from '#lib/format.ts';
  import { incidentPath, type Incident } from '#lib/incidents/api.ts';
  import { describeIncident } from '#lib/incidents/labels.ts';
  import { href } from '#lib/nav.ts';
  import { Icon } from '#lib/ui/index.ts';
  import type { Board } from './board';

  interface Props {
    board: Board;
    from: number;
    to: number;
    x: (time: number) => number;
    height: number;
  }
  let { board, from, to, x, height }: Props = $props();

  /** In pixels: the largest size of a flag's target. */
  const SPACING = 44;
  const NAMED_MAX = 5;

  const flags = $derived.by(() => {
    const starts = board.incidents.map((incident) => ({ incident, time: Date.parse(incident.from) }));
    const groups: { left: number; incidents: Incident[] }[] = [];
    for (const { incident, time } of starts.sort((a, b) => a.time - b.time)) {
      if (time < from || time > to) continue;
      const last = groups.at(-1);
      if (last && x(time) - last.left < SPACING) last.incidents.push(incident);
      else groups.push({ left: x(time), incidents: [incident] });
    }
    return groups;
  });

  function describe(incidents: Incident[]): string {
    const lines = incidents
      .slice(0, NAMED_MAX)
      .map((each) => `Incident: ${describeIncident(each)}, ${formatZoned(each.from)}`);
    if (incidents.length > NAMED_MAX) lines.push(`and ${incidents.length - NAMED_MAX} more`);
    return lines.join('\n');
  }

  function linkTo(incidents: Incident[]): string {
    if (incidents.length === 1) return href(incidentPath(incidents[0].id));
    return href('/incidents', { state: 'all', rule: [...new Set(incidents.map(({ rule }) => rule))] });
  }

  const place = (left: number) => (element: HTMLElement) => {
    Object.assign(element.style, { left: `${left}px`, height: `${height}px` });
  };
</script>

{#each flags as { left, incidents } (incidents[0].id)}
  <div data-dense {@attach place(left)}>
    <a href={board.isWall ? undefined : linkTo(incidents)} title={describe(incidents)}>
      <span class="flag" aria-hidden="true">
        {#if incidents.length > 1}{incidents.length}{:else}<Icon name="flag" />{/if}
      </span>
      <span class="sr-only">{describe(incidents)}</span>
    </a>
  </div>
{/each}

<style>
  div {
    position: absolute;
    top: 0;
    border-left: 1px dashed var(--bad-mark);
    pointer-events: none;
  }
  a {
    position: absolute;
    top: -10px;
    right: -12px;
    display: grid;
    place-items: start end;
    width: var(--row);
    height: var(--row);
    text-decoration: none;
    pointer-events: auto;
  }
  .flag {
    display: grid;
    place-items: center;
    min-width: 24px;
    height: 20px;
    border-radius: 10px;
    background: var(--bad-soft);
    color: var(--bad-text);
    font-size: var(--size-note);
    font-weight: var(--bold);
  }
</style>
