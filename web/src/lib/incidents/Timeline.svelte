<!-- What happened to an incident, oldest first. -->
<script lang="ts">
  import { formatTime } from '#lib/format.ts';
  import { Text, Time } from '#lib/ui/index.ts';
  import type { IncidentDetails } from './api';
  import Deliveries from './Deliveries.svelte';
  import IncidentLinks from './IncidentLinks.svelte';
  import { buildTimeline } from './timeline';

  let { details }: { details: IncidentDetails } = $props();

  const entries = $derived(buildTimeline(details.timeline, details.incident.alert ? 'alert' : 'events'));
  // The node records no entry when an incident ends without anybody's action.
  const endedByItself = $derived(
    details.incident.state === 'resolved' && entries.findLast((entry) => entry.mark)?.mark !== 'good',
  );
  const day = (index: number) => entries[index] && formatTime(entries[index].at, 'date');
</script>

<ol aria-label="Timeline">
  {#each entries as entry, index (index)}
    <li class={entry.mark}>
      <span class="when mono muted">
        <Time value={entry.at} format="time" />
        {#if day(index) !== day(index - 1)}<span>{day(index)}</span>{/if}
      </span>
      <span class="dot"></span>
      <div>
        <h3>{entry.title}</h3>
        <p class="muted">
          {entry.text}
          {#if entry.by}by <strong>{entry.by}</strong>{/if}
          {#if entry.until}until <Time value={entry.until} />{/if}
          {#if entry.grouped}into one notification with <IncidentLinks ids={entry.grouped} />{/if}
        </p>
        {#if entry.note}<blockquote><Text text={entry.note} /></blockquote>{/if}
        {#if entry.deliveries}<Deliveries deliveries={entry.deliveries} />{/if}
      </div>
    </li>
  {/each}
  {#if endedByItself}
    <li class="good">
      <span class="dot"></span>
      <div>
        <h3>Resolved automatically</h3>
        <p class="muted">{details.why[0]}</p>
      </div>
    </li>
  {/if}
</ol>

<style>
  li {
    position: relative;
    display: grid;
    grid-template: 'when dot text' / 4.75rem 16px minmax(0, 1fr);
    gap: 0 var(--s3);
    padding-bottom: var(--s3);
  }
  li:not(:last-child) .dot {
    background: linear-gradient(var(--edge), var(--edge)) 7px 18px / 1px 100% no-repeat;
  }
  .when {
    display: flex;
    flex-wrap: wrap;
    grid-area: when;
    gap: 0 var(--s2);
    align-content: start;
  }
  .dot {
    grid-area: dot;
    margin-bottom: calc(-2px - var(--s3));
  }
  .dot::before {
    display: block;
    width: 11px;
    height: 11px;
    margin: 5px 0 0 2px;
    border: 1.5px solid var(--edge);
    border-radius: 50%;
    content: '';
  }
  .bad .dot::before {
    border-color: var(--bad-mark);
    border-radius: 2px;
    background: var(--bad-mark);
  }
  .good .dot::before {
    border-color: var(--good-mark);
    background: var(--good-mark);
  }
  div {
    display: flex;
    flex-wrap: wrap;
    grid-area: text;
    gap: 0 var(--s2);
    align-content: start;
    overflow-wrap: anywhere;
  }
  strong {
    color: var(--text);
  }
  blockquote {
    flex-basis: 100%;
    margin: var(--s1) 0 0;
    padding-inline-start: var(--s3);
    border-inline-start: 2px solid var(--line);
    white-space: pre-wrap;
  }
  @media (max-width: 699px) {
    li {
      grid-template: 'dot when' 'dot text' / 16px minmax(0, 1fr);
    }
  }
</style>
