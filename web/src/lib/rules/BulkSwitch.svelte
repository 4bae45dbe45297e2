<!-- Activates or deactivates the selected rules, or without a selection all that the filters match. -->
<script lang="ts">
  import type { SvelteSet } from 'svelte/reactivity';
  import { api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { formatNumber, plural } from '#lib/format.ts';
  import { confirm, toast } from '#lib/ui/index.ts';
  import type { Rule } from './api';

  let { rules, selected, onchange }: { rules: Rule[]; selected: SvelteSet<string>; onchange: () => Promise<void> } =
    $props();

  // Rules that a filter hides are never acted on.
  const ticked = $derived(rules.filter(({ id }) => selected.has(id)));
  const meant = $derived(ticked.length > 0 ? ticked : rules);
  const switches = $derived([
    {
      verb: 'Activate',
      key: 'enable',
      message: 'They apply on every node to events that arrive from now on, and may notify people.',
      targets: meant.filter(({ state, version }) => state === 'off' && version),
    },
    {
      verb: 'Deactivate',
      key: 'disable',
      message: 'They stop matching events on every node, and their incidents are resolved.',
      targets: meant.filter(({ active_version }) => active_version),
    },
  ]);

  const apply = action(async ({ verb, key, message, targets }: (typeof switches)[number]) => {
    const count = plural(targets.length, 'rule');
    if (!(await confirm({ title: `${verb} ${count}?`, message, action: verb }))) return;
    try {
      const switched = await api.post<Api.RuleList>('/v1/switch/rules', { [key]: targets.map(({ id }) => id) });
      const broken = switched.rules.filter(({ state }) => state === 'broken').length;
      toast(
        `${count} ${verb.toLowerCase()}d${broken ? `, but this node cannot run ${formatNumber(broken)} of them` : ''}`,
      );
      selected.clear();
    } catch (error) {
      toast.error(error);
    }
    await onchange();
  });
</script>

{#each switches as each (each.verb)}
  {const count = $derived(formatNumber(each.targets.length))}
  {#if each.targets.length > (ticked.length > 0 ? 0 : 1)}
    <button type="button" class="button" aria-disabled={apply.busy} onclick={() => apply.run(each)}>
      {each.verb}
      {ticked.length > 0 ? `${count} selected` : `all ${count}`}
    </button>
  {/if}
{/each}
