<!-- Acknowledges or resolves the selected incidents. -->
<script lang="ts">
  import type { SvelteSet } from 'svelte/reactivity';
  import { action } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { confirm, toast } from '#lib/ui/index.ts';
  import { decide, type Incident } from './api';

  type Props = { incidents: Incident[]; selected: SvelteSet<string>; onchange: () => void };
  let { incidents, selected, onchange }: Props = $props();

  // Incidents that a filter hides are never acted on.
  const targets = $derived(incidents.filter(({ id, state }) => selected.has(id) && state !== 'resolved'));

  const apply = action(async (decision: 'acknowledge' | 'resolve') => {
    const ids = targets.map(({ id }) => id);
    const count = plural(ids.length, 'incident');
    const message = 'Reminders stop. An incident reopens if new events match its rule.';
    if (decision === 'resolve' && !(await confirm({ title: `Resolve ${count}?`, message, action: 'Resolve' }))) return;
    try {
      for (const id of ids) await decide(id, { decision });
      selected.clear();
      toast(`${count} ${decision}d`);
    } catch (error) {
      toast.error(error);
    }
    onchange();
  });
</script>

{#if targets.length}
  <button type="button" class="button primary" aria-disabled={apply.busy} onclick={() => apply.run('acknowledge')}>
    Acknowledge {targets.length}
  </button>
  <button type="button" class="button" aria-disabled={apply.busy} onclick={() => apply.run('resolve')}>
    Resolve {targets.length}
  </button>
{/if}
