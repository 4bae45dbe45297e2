<!-- Says how many recent events a filter matches, while it is typed. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import { runQuery } from './query';

  let { filter }: { filter: string } = $props();

  const typed = debounced(() => filter.trim(), 600);
  const counted = resource(async (signal) => {
    if (!typed.value) return '';
    const q = `_time:24h | stats count() as events, count() if (${typed.value}\n) as matching`;
    const { rows, complete } = await runQuery({ q }, signal);
    const matching = plural(Number(rows[0]?.matching ?? 0), 'log event');
    const events = plural(Number(rows[0]?.events ?? 0), 'event');
    return `Matches ${complete ? '' : 'at least '}${matching} of the last 24 hours, out of ${events}.`;
  });
</script>

<!-- A filter is often invalid until it is complete. Saving it reports the error. -->
<p class="muted" aria-live="polite">{counted.error || counted.outdated ? '' : counted.data}</p>

<style>
  p {
    min-height: 1lh;
  }
</style>
