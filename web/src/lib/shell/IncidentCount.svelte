<!-- The number of open incidents, for the navigation. Nothing is shown to users who may not list them. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { resource } from '#lib/api/resource.svelte.ts';

  const params = { state: 'open', limit: 20 };
  const open = resource((signal) => api.get<Api.Incidents>('/v1/incidents', { params, signal }), {
    live: ['incidents'],
  });
</script>

{#if open.data?.incidents.length && !open.error}
  <span class="badge">
    {open.data.incidents.length}{open.data.more ? '+' : ''}<span class="sr-only">&nbsp;open</span>
  </span>
{/if}

<style>
  .badge {
    background: var(--bad-soft);
    color: var(--bad-text);
    font-weight: var(--bold);
  }
</style>
