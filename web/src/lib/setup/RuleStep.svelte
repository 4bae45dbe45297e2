<!-- Offers the packs for the data that has arrived. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { PACKS, type Pack } from '#lib/packs/catalog.ts';
  import { isSeen } from '#lib/packs/detect.ts';
  import PackOffer from '#lib/packs/PackOffer.svelte';
  import type { Rule } from '#lib/rules/api.ts';
  import { Loaded } from '#lib/ui/index.ts';
  import type { Arrivals } from './progress';

  let { arrivals, rules, onchange }: { arrivals: Arrivals; rules: Rule[]; onchange: () => Promise<void> } = $props();

  const POLL_MS = 20_000;

  // Each is derived by itself, so that only a new kind of data starts a search before its time.
  const hasLogs = $derived(Boolean(arrivals.latestEvent));
  const hasMetrics = $derived(arrivals.hasMetrics);
  const hasTraces = $derived(arrivals.hasTraces);

  async function findPacks(signal: AbortSignal): Promise<Pack[]> {
    const hasClass = { logs: hasLogs, metrics: hasMetrics, traces: hasTraces };
    const found: Pack[] = [];
    // One after the other: a search for what is not there may read the events of a whole day.
    for (const pack of PACKS) {
      if (hasClass[pack.sign.class] && (await isSeen(pack.sign, signal))) found.push(pack);
    }
    return found;
  }

  const seen = resource(findPacks, { everyMs: POLL_MS });
  const unseen = $derived(PACKS.filter((pack) => !seen.data?.includes(pack)));
  const activeCount = $derived(rules.filter(({ state }) => state === 'active').length);
  let showsUnseen = $state(false);
</script>

<p>
  A rule opens an incident when something goes wrong.
  {#if activeCount > 0}{plural(activeCount, 'rule is', 'rules are')} on.{/if}
  {seen.data?.length ? 'These ready rules fit the data of the last day.' : 'Ready rules appear here as data arrives.'}
</p>
<Loaded resource={seen}>
  {#snippet children(packs)}
    {#each packs as pack (pack.title)}<PackOffer {pack} stored={rules} {onchange} />{/each}
  {/snippet}
</Loaded>
<div class="row">
  <a class="button" href={href('/rules/new')}>Make your own rule</a>
  {#if unseen.length > 0}
    <button class="button" type="button" aria-expanded={showsUnseen} onclick={() => (showsUnseen = !showsUnseen)}>
      Rules for other data
    </button>
  {/if}
</div>
{#if showsUnseen}
  <p>No data for these was found in the last day. They cannot fire until it arrives.</p>
  {#each unseen as pack (pack.title)}<PackOffer {pack} stored={rules} {onchange} />{/each}
{/if}
