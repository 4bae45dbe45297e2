<!-- Triggers a rule by sending copies of its latest matching event, since rules never look at earlier events. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { runQuery } from '#lib/search/query.ts';
  import { fieldsOf, truncate, type Row } from '#lib/search/row.ts';
  import { CodeBlock, Dialog, toast } from '#lib/ui/index.ts';

  let { query, count }: { query: string; count: number } = $props();

  let open = $state(false);
  let event = $state.raw<Row>();

  const find = action(async () => {
    event = undefined;
    send.reset();
    open = true;
    const [row] = (await runQuery({ q: query, from: '-7d', limit: 1 })).rows;
    event = row && { ...Object.fromEntries(fieldsOf(row)), test_event: true };
  });

  const send = action(async () => {
    await api.post('/v1/ingest', Array(count).fill({ ...event, _time: new Date() }));
    open = false;
    toast(`${plural(count, 'test event')} sent. The incident appears on this page in a few seconds.`);
  });
</script>

<button type="button" class="button" onclick={find.run}>Send a test event…</button>
<Dialog
  bind:open
  title="Send a test event"
  submitLabel="Send {plural(count, 'event')}"
  onsubmit={event && send.run}
  busy={send.busy}
  error={find.error ?? send.error}
>
  {#if event}
    <p>
      This sends {plural(count, 'copy', 'copies')} of the latest matching event, with the current time and the field
      <code>test_event</code>. Test events are stored like any other: they open a real incident and notify its
      receivers.
    </p>
    <CodeBlock code={truncate(JSON.stringify(event, null, 2), 2000)} label="test event" />
  {:else if find.busy}
    <p>Looking for a matching event…</p>
  {:else if !find.error}
    <p>
      No event of the last 7 days matches this rule, so there is none to copy. Send one from your application instead.
    </p>
  {/if}
</Dialog>
