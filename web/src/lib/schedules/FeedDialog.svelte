<!-- Shows or revokes the URL at which a calendar app finds a person's shifts. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import type { CalendarFeed } from '#lib/api/types.ts';
  import { session } from '#lib/session.svelte.ts';
  import { CodeBlock, Dialog, Field, toast } from '#lib/ui/index.ts';
  import { getFeed, revokeFeed } from './api';

  let { onclose }: { onclose: () => void } = $props();

  let person = $state(session.user?.name ?? '');
  let feed = $state.raw<CalendarFeed>();

  const show = action(async () => (feed = await getFeed(person.trim())));
  const revoke = action(async () => {
    await revokeFeed(person.trim());
    toast('The URL no longer works.');
    onclose();
  });
</script>

<Dialog
  open
  title="Calendar feed"
  submitLabel="Show URL"
  onsubmit={show.run}
  busy={show.busy}
  error={show.error ?? revoke.error}
  {onclose}
>
  <Field label="Person" bind:value={person} required />
  {#if feed?.person === person.trim()}
    <p>Subscribe to this URL in a calendar app. Anybody who has it can see the shifts of {feed.person}.</p>
    <CodeBlock code={feed.url} label="URL" />
    <div><button class="button danger" type="button" onclick={() => revoke.run()}>Revoke</button></div>
  {/if}
</Dialog>
