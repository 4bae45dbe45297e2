<!-- Starts a fire drill, and reports what became of each of its notifications. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import type { DrillStatus } from '#lib/api/types.ts';
  import { decide, getIncident, incidentPath } from '#lib/incidents/api.ts';
  import Deliveries from '#lib/incidents/Deliveries.svelte';
  import { buildTimeline } from '#lib/incidents/timeline.ts';
  import { href } from '#lib/nav.ts';
  import LinkAddress from '#lib/settings/LinkAddress.svelte';
  import { readable } from '#lib/sites/text.ts';
  import { ErrorMessage, Status, Text, Time } from '#lib/ui/index.ts';
  import { DRILL_LABEL } from './progress';

  type Props = { drill: DrillStatus | undefined; hasRoute: boolean; onchange: () => Promise<void> };
  let { drill, hasRoute, onchange }: Props = $props();

  const isLocal = ['localhost', '127.0.0.1', '[::1]'].includes(location.hostname);

  const loaded = resource(async (signal) => drill && getIncident(drill.incident, signal));
  const story = $derived(loaded.data?.incident.id === drill?.incident ? loaded.data : undefined);
  // Later entries are about reminders and the end of the drill.
  const deliveries = $derived(buildTimeline(story?.timeline ?? []).find((entry) => entry.deliveries)?.deliveries ?? []);
  const hasFailed = $derived(deliveries.some(({ state }) => state === 'failed' || state === 'lost'));
  const wasSent = $derived(deliveries.some(({ state }) => state === 'delivered' || state === 'accepted'));

  const start = action(async () => {
    if (drill?.running) await decide(drill.incident, { decision: 'resolve' });
    await api.post('/v1/oncall/drills', undefined, { params: { label: DRILL_LABEL } });
    await onchange();
  });

  const finish = action(async (incident: string) => {
    // Where a provider reports no deliveries, the acknowledgement is the only proof.
    await decide(incident, { decision: 'acknowledge' });
    await decide(incident, { decision: 'resolve' });
    await onchange();
  });
</script>

<p>
  A fire drill is a marked incident that takes the same route as a real one.
  {hasRoute ? 'It pages everyone named above.' : 'You can start it once you have chosen who is told.'}
</p>
{#if drill && story}
  <div class="stack" role="status">
    {#if drill.passed}
      <Status tone="good">The test page was delivered.</Status>
      {#if drill.running}<p>The provider has confirmed it. Check that your phone or chat shows it, too.</p>{/if}
    {:else if hasFailed}
      <Status tone="bad">
        A delivery has failed. <a href={href('/oncall/receivers')}>Correct the receiver</a>, and try again.
      </Status>
    {:else if drill.running}
      <Status icon="clock">{wasSent ? 'The test page was sent. Has it arrived?' : 'Sending the test page…'}</Status>
    {:else}
      <Status tone="warn">The drill has ended without proof that its page arrived.</Status>
    {/if}
    {#if deliveries.length > 0}
      <Deliveries {deliveries} />
    {:else}
      {#each story.why as reason, index (index)}<p class="note"><Text text={readable(reason)} /></p>{/each}
    {/if}
  </div>
  <p class="note">
    Started <Time value={story.incident.from} format="ago" />.
    <a href={href(incidentPath(drill.incident))}>Open the drill’s incident</a>
  </p>
  {#if isLocal && wasSent}
    <div class="row">
      <p class="note">The links in a page work on a phone only if they lead to an address that it can reach.</p>
      <LinkAddress />
    </div>
  {/if}
{/if}
<div class="row">
  {#if drill?.running && wasSent}
    <button class="button primary" type="button" aria-disabled={finish.busy} onclick={() => finish.run(drill.incident)}>
      I got it, end the drill
    </button>
  {/if}
  {#if hasRoute}
    <button
      class={['button', { primary: !wasSent }]}
      type="button"
      aria-disabled={start.busy}
      onclick={() => start.run()}
    >
      {drill ? 'Send another test page' : 'Send a test page'}
    </button>
  {/if}
</div>
<ErrorMessage error={start.error ?? finish.error ?? loaded.error} />
