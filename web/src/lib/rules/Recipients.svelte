<!-- Whom today's routes would tell of a rule's incidents. The node routes their labels, and sends nothing. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { Destinations, DestinationStatus, Receivers } from '#lib/api/types.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import type { Labels } from '#lib/metrics/api.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Card, Loaded, Notice, Text } from '#lib/ui/index.ts';

  interface Props {
    /** The labels of each incident that the rule may open. */
    incidents: Labels[];
    /** The labels whose values only the events will tell. */
    unknownLabels?: string[];
  }
  let { incidents, unknownLabels = [] }: Props = $props();

  /** Each costs a request. */
  const TESTED_MAX = 10;
  const TYPING_MS = 600;

  function describe({ receiver, policy, muted_by }: DestinationStatus, active: string[]): string[] {
    // A route may name a receiver that is deactivated or deleted.
    const isActive = active.includes(receiver ?? '');
    const names = [isActive && `The receiver ${receiver}`, policy && `The escalation policy ${policy}`];
    return names.flatMap((name) => (name ? name + (muted_by ? ` (muted now by ${muted_by})` : '') : []));
  }

  async function recipientsOf(labels: Labels, active: string[], signal: AbortSignal): Promise<string[]> {
    const label = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
    const { destinations } = await api.get<Destinations>('/v1/receivers/test', { params: { label }, signal });
    return destinations.flatMap((destination) => describe(destination, active));
  }

  const tested = debounced(() => JSON.stringify(incidents.slice(0, TESTED_MAX)), TYPING_MS);
  const routed = resource(
    async (signal) => {
      const labelSets = JSON.parse(tested.value) as Labels[];
      const { receivers } = await api.get<Receivers>('/v1/receivers', { signal });
      return Promise.all(labelSets.map((labels) => recipientsOf(labels, receivers, signal)));
    },
    { live: ['documents'] },
  );
  const templated = $derived(Object.keys(incidents[0]).filter((name) => incidents[0][name].includes('{{')));
  const unknown = $derived([...unknownLabels, ...templated]);
  const share = (count: number, all: number) => (count < all ? `, for ${count} of ${all} series` : '');
</script>

<Card title="Who is told">
  <Loaded resource={routed}>
    {#snippet children(all)}
      {const untold = $derived(all.filter((names) => names.length === 0).length)}
      {#each new Set(all.flat()) as name (name)}
        <p><Text text={name} />{share(all.filter((names) => names.includes(name)).length, all.length)}.</p>
      {/each}
      {#if untold > 0}
        <Notice tone="warn">
          Nobody is notified{share(untold, all.length)}: the incident would be listed, but no route sends it to an
          active receiver.
          {#if session.can('operateAll')}
            <a href={href('/oncall/routes')} target="_blank">Add a route in a new tab</a>.
          {/if}
        </Notice>
      {/if}
    {/snippet}
  </Loaded>
  {#if incidents.length > TESTED_MAX}
    <p class="note">The routes were tried for {TESTED_MAX} of the {incidents.length} series.</p>
  {/if}
  {#if unknown.length > 0}
    <p class="note">
      A route that tests <code><Text text={unknown.join(', ')} /></code> may choose differently for a real incident.
    </p>
  {/if}
</Card>
