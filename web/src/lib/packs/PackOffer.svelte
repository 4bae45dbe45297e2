<!-- One pack: its rules with their states, a button that turns them on, and its dashboard. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { rulePath, storeRules, type Rule } from '#lib/rules/api.ts';
  import { ErrorMessage, Status } from '#lib/ui/index.ts';
  import { stringify } from 'yaml';
  import type { Pack, ReadyRule } from './catalog';

  let { pack, stored, onchange }: { pack: Pack; stored: Rule[]; onchange: () => Promise<void> } = $props();

  const stateOf = ({ id }: ReadyRule) => stored.find((rule) => rule.id === id && rule.state !== 'deleted')?.state;
  const inactive = $derived(pack.rules.filter((rule) => stateOf(rule) !== 'active'));

  async function turnOn(rule: ReadyRule) {
    // A stored rule may have been edited, so it is not replaced.
    if (stateOf(rule)) {
      await api.post(`/v1${rulePath(rule.id)}/enable`, {});
      return;
    }
    const { refused } = await storeRules([{ name: rule.id, text: stringify(rule.content, { lineWidth: 0 }) }], true);
    if (refused.length > 0) throw new Error(refused[0].message);
  }

  const turnAllOn = action(async () => {
    for (const rule of inactive) await turnOn(rule);
    await onchange();
  });
</script>

<section aria-label={pack.title}>
  <header class="row">
    <h3>{pack.title}</h3>
    <a class="link" href={href(`/dashboards/${pack.dashboard}`)}>
      Dashboard<span class="sr-only">&nbsp;for {pack.title}</span>
    </a>
    {#if inactive.length > 0}
      <button class="button" type="button" aria-disabled={turnAllOn.busy} onclick={() => turnAllOn.run()}>
        Turn on {plural(inactive.length, 'rule')}
      </button>
    {:else}
      <Status tone="good">Turned on</Status>
    {/if}
  </header>
  <p class="note">An incident opens in these cases:</p>
  <ul>
    {#each pack.rules as rule (rule.id)}
      <li>
        {rule.summary}
        {#if stateOf(rule)}<a href={href(rulePath(rule.id))} aria-label="Change the rule {rule.id}">Change</a>{/if}
      </li>
    {/each}
  </ul>
  <ErrorMessage error={turnAllOn.error} />
</section>

<style>
  section {
    padding: var(--s1) var(--s3) var(--s3);
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--surface);
  }
  header {
    column-gap: var(--s4);
  }
  h3 {
    padding-block: var(--s2);
    margin-inline-end: auto;
  }
  ul {
    display: grid;
    gap: var(--s1);
    padding-inline-start: var(--s4);
    list-style: disc;
  }
</style>
