<!-- Says how complete an answer is: up to when, which nodes are missing since when, and why. -->
<script lang="ts">
  import { formatTime, plural, sentence, type Instant, type TimeFormat } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { offsetName } from '#lib/time-zone.ts';
  import { Popover, Site, Status } from '#lib/ui/index.ts';
  import { completeUntil, missingSince, type Envelope, type MissingSite } from './query';

  let { answer }: { answer: Envelope } = $props();

  const problems = $derived([answer.partial_reason ?? [], answer.problems ?? []].flat());
  const until = $derived(completeUntil(answer));
  const losses = $derived(answer.missing.filter(({ kind }) => kind === 'lost'));
  const missing = $derived(answer.missing.filter(({ kind }) => kind !== 'lost'));

  function when(instant: Instant, format: TimeFormat): string {
    const date = formatTime(instant, 'date');
    return `${date === formatTime(answer.answeredAt, 'date') ? '' : `${date} `}${formatTime(instant, format)}`;
  }

  const zoned = (time: number) => `${when(time, 'time')} ${offsetName(time)}`;

  function describe(site: MissingSite): string {
    if (site.kind === 'no_holder') return `Events of ${site.node} unreachable`;
    const since = missingSince(site);
    return since ? `${site.node} missing since ${when(since, 'minute')}` : `${site.node} missing`;
  }

  const sites = $derived(new Set(missing.map(({ node }) => node)).size);
  const summary = $derived(sites > 2 ? `${sites} nodes missing` : missing.map(describe).join(', '));
</script>

<div class="completeness" data-testid="completeness">
  {#if answer.complete}
    <span class="muted">Complete to {zoned(until ?? answer.answeredAt)}</span>
  {:else}
    <Status tone="warn">
      {problems.length || !summary || until === undefined ? 'Partial answer' : `Complete to ${zoned(until)}`}
    </Status>
    {#if summary}<span>{summary}</span>{/if}
    <Popover label="Why?" bare>
      <ul class="reasons">
        {#each missing as site, at (at)}
          <li>
            <strong><Site name={site.node} state="missing" /> {describe(site)}</strong>
            <p>
              {sentence(site.reason.replace(/^no_holder: /, ''))}
              {#if site.behind_events && site.kind === 'no_holder'}
                Up to {plural(site.behind_events, 'record')} could not be searched.
              {:else if site.behind_events}
                About {plural(site.behind_events, 'record has', 'records have')} not arrived here yet.
              {/if}
            </p>
          </li>
        {/each}
        {#each problems as problem, at (at)}
          <li>{sentence(problem)}</li>
        {/each}
      </ul>
      {#if missing.length}
        {#if missing.some(({ kind }) => kind !== 'no_holder')}
          <p class="note">
            The results lack what these nodes have not sent yet. Search again once they have caught up.
          </p>
        {/if}
        {#if session.can('operate')}<a class="link" href={href('/sites')}>Show the state of each node</a>{/if}
      {/if}
    </Popover>
  {/if}
  {#each losses as loss, at (at)}
    <span title={sentence(loss.reason.replace(/^lost: /, ''))}>
      <Status tone="warn">
        {loss.behind_events ? `Up to ${plural(loss.behind_events, 'record')}` : 'Records'} of {loss.node} lost
      </Status>
    </span>
  {/each}
  {#if answer.answered_by?.length}
    <span class="muted" title={answer.answered_by.join(', ')}>
      Answered by {answer.answered_by.length > 3 ? `${answer.answered_by.length} nodes` : answer.answered_by.join(', ')}
    </span>
  {/if}
</div>

<style>
  .completeness {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 var(--s2);
    min-width: 0;
  }
  .reasons,
  .note {
    padding-inline: var(--s2);
  }
  .link {
    margin-inline: var(--s2);
  }
  .reasons {
    display: grid;
    gap: var(--s2);
    margin-block: var(--s2);
    overflow-wrap: anywhere;
  }
</style>
