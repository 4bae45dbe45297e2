<!-- Waits for the first event and links to it in Search. -->
<script lang="ts" module>
  export type EventRow = { _id: string; _time: string; message?: unknown };
</script>

<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { Icon, Status, Text } from '#lib/ui/index.ts';

  let { event }: { event: EventRow | undefined } = $props();

  const HOUR_MS = 3_600_000;
  function link({ _id, _time }: EventRow) {
    const age = Date.now() - Date.parse(_time);
    if (age >= 0 && age < HOUR_MS / 2) return href('/search', { from: '-1h', event: _id });
    const around = (offset: number) => new Date(Date.parse(_time) + offset).toISOString();
    return href('/search', { from: around(-HOUR_MS), to: around(HOUR_MS), event: _id });
  }
</script>

<div class={['box', { received: event }]}>
  <p role="status">
    {#if event}
      <Status tone="good">Event received</Status>
      <span class="mono"><Text text={String(event.message ?? '').slice(0, 160)} /></span>
    {:else}
      <Icon name="clock" />No event yet. The first one appears here by itself.
    {/if}
  </p>
  {#if event}<a class="button" href={link(event)}>Open in Search</a>{/if}
</div>

<style>
  .box {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 var(--s3);
    min-height: 54px;
    padding: var(--s1) var(--s3);
    border: 1px dashed var(--edge);
    border-radius: var(--round);
  }
  .received {
    border: 1px solid var(--good-mark);
    background: var(--surface);
  }
  p {
    display: flex;
    flex: 1 1 240px;
    align-items: center;
    gap: var(--s1) var(--s3);
    overflow-wrap: anywhere;
  }
  .received p {
    flex-wrap: wrap;
  }
</style>
