<!-- Explains an empty result: the node has no events at all, or none match. Offers the next step. -->
<script lang="ts">
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { describeRange, type TimeRange } from '#lib/time-range.ts';
  import { Empty, ErrorMessage } from '#lib/ui/index.ts';
  import { runQuery, type Scope } from './query';
  import { eventScope, type Search } from './results.svelte';
  import { text } from './row';
  import { absoluteRange } from './url';

  let { search, onrange }: { search: Search; onrange: (range: TimeRange) => void } = $props();

  const HOUR = 3_600_000;
  let exhausted = $state.raw<Search>();

  async function newestTime(scope: Scope, signal?: AbortSignal): Promise<number | undefined> {
    const { rows } = await runQuery({ q: `${scope.q}\n| fields _time`, class: scope.class, limit: 1 }, signal);
    return rows.length ? Date.parse(text(rows[0]._time)) : undefined;
  }

  const isEmpty = resource(
    async (signal) => search.class === 'logs' && (await newestTime({ q: '*' }, signal)) === undefined,
  );
  const findNewest = action(async () => {
    const time = await newestTime(eventScope(search));
    if (time === undefined) exhausted = search;
    else onrange(absoluteRange(time - HOUR, time + 1000));
  });
</script>

{#if isEmpty.data}
  <Empty title="No events yet">
    This node has no log events that you can read.
    {#if session.can('operateAll')}
      <a class="button primary" href={href('/start')}>Send your first event</a>
    {/if}
  </Empty>
{:else if isEmpty.data === false || isEmpty.error}
  <Empty title="No results">
    Nothing matches this query in the time range “{describeRange(search)}”.
    {#if search.class === 'logs' && !session.can('readAllLogs')}Your account sees only some of the events.{/if}
    {#if exhausted === search}
      <p role="status">No event matches at any other time either. Try removing a condition.</p>
    {:else}
      <button class="button" type="button" aria-disabled={findNewest.busy} onclick={findNewest.run}>
        Find the newest match at any time
      </button>
    {/if}
    <ErrorMessage error={findNewest.error} />
  </Empty>
{/if}
