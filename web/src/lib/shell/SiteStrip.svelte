<!-- The cluster at a glance: a letter for each node, and how many are connected. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { Site } from '#lib/ui/index.ts';

  const MAX_LETTERS = 8;
  const STATES: Record<string, 'self' | 'ok' | 'missing'> = {
    'this node': 'self',
    'in step': 'ok',
    connecting: 'missing',
    offline: 'missing',
  };

  const list = resource((signal) => api.get<Api.Peers>('/v1/peers', { signal }), { live: ['peers'] });
  const members = $derived(
    (list.data?.peers ?? [])
      .filter(({ state }) => !['pending', 'removed'].includes(state))
      .sort((a, b) => a.name.localeCompare(b.name)),
  );
  const connected = $derived(members.filter(({ state }) => STATES[state] !== 'missing').length);
</script>

{#if members.length && !list.error}
  <a class="button ghost" href={href('/sites')}>
    <span class="letters">
      {#each members.slice(0, MAX_LETTERS) as { node, name, state } (node)}<Site
          {name}
          state={STATES[state] ?? 'behind'}
        />{/each}
    </span>
    <span>{members.length > 1 ? `${connected} of ` : ''}{plural(members.length, 'node')}</span>
  </a>
{/if}

<style>
  a {
    white-space: nowrap;
  }
  .letters {
    display: flex;
    gap: 2px;
  }
  @media (max-width: 699px) {
    .letters {
      display: none;
    }
  }
</style>
