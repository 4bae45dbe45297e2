<!-- Adds a receiver, routes incidents to it, and shows who is told now. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import DocumentForm from '#lib/forms/DocumentForm.svelte';
  import { href } from '#lib/nav.ts';
  import Problems from '#lib/paging/Problems.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Field, Status, Text } from '#lib/ui/index.ts';
  import { phoneReceiver, routeTo } from './documents';
  import PhoneSubscription from './PhoneSubscription.svelte';
  import { hasProblem, type Routing } from './progress';

  let { routing, onchange }: { routing: Routing; onchange: () => Promise<void> } = $props();

  const WAYS = [
    {
      label: 'My phone',
      id: 'phone',
      initial: phoneReceiver(),
      help:
        'The free app ntfy needs no account. Unless you name your own server, pages pass through the public ntfy.sh, ' +
        'where anyone who knows the topic can read them. That is why this topic is random.',
    },
    { label: 'Slack', id: 'slack', initial: 'slack: {}\n' },
    { label: 'Email', id: 'email', initial: 'email: {}\n', help: 'Vigil sends it through your mail server.' },
    {
      label: 'Another way',
      id: 'team',
      help: 'Choose among Telegram, Teams, Discord, SMS, calls, PagerDuty, webhooks and more.',
    },
  ];

  let way = $state.raw<(typeof WAYS)[number]>();
  /** Undefined if the usual name is taken. The form then asks for one. */
  let name = $state<string>();
  let existing = $state<string>();
  const problem = $derived(routing.health.problems.map(({ message }) => message).join('\n'));
  const isRouted = $derived(routing.destinations.length > 0);

  function toggle(chosen: (typeof WAYS)[number]) {
    way = way === chosen ? undefined : chosen;
    name = routing.receivers.includes(chosen.id) ? undefined : chosen.id;
  }

  const route = action(async (receiver: string) => {
    way = undefined;
    if (!routing.destinations.some((destination) => destination.receiver === receiver)) await routeTo(receiver);
    await onchange();
  });
</script>

{#each routing.destinations as destination, index (index)}
  {const { receiver, policy, muted_by } = $derived(destination)}
  <Status tone={muted_by || hasProblem(routing, destination) ? 'warn' : 'good'}>
    Urgent incidents go to the {receiver ? 'receiver' : 'policy'}
    <strong><Text text={receiver ?? policy ?? ''} /></strong>.
    {#if muted_by}At present, <Text text={muted_by} /> mutes them.{/if}
  </Status>
  {#if receiver && routing.channels[receiver]?.includes('ntfy')}<PhoneSubscription {receiver} />{/if}
{/each}
<Problems routing={routing.health} />
{#if !way}<Remedy {problem} ondone={onchange} />{/if}
{#if isRouted}
  <p>
    You can change the <a href={href('/oncall/receivers')}>receivers</a> and
    <a href={href('/oncall/routes')}>which incidents they get</a>.
  </p>
{:else}
  <p>Where should incidents of medium severity and above go?</p>
  {#if routing.receivers.length > 0 && !route.busy && !way}
    {const options = $derived(routing.receivers.map((value) => ({ value, label: value })))}
    <Field label="Existing receiver" {options} bind:value={existing} />
    <button class="button" type="button" onclick={() => route.run(existing ?? routing.receivers[0])}>
      Use this receiver
    </button>
  {/if}
{/if}
{#if session.can('admin')}
  <div class="row" role="group" aria-label="Add a receiver">
    {#if isRouted}<span>Also tell:</span>{/if}
    {#each WAYS as offered (offered.id)}
      <button class="button" type="button" aria-pressed={way === offered} onclick={() => toggle(offered)}>
        {offered.label}
      </button>
    {/each}
  </div>
  {#key way}
    {#if way}
      {#if way.help}<p>{way.help}</p>{/if}
      <DocumentForm kind="receivers" id={name} initial={way.initial} onsaved={route.run} />
    {/if}
  {/key}
{:else if !isRouted}
  <p>Only an administrator can add a receiver.</p>
{/if}
<ErrorMessage error={route.error} />
