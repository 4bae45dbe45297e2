<!-- A dashboard on a wall display. With `#token=…` it needs no session. It follows edits, and outlasts outages. -->
<script lang="ts">
  import { page } from '$app/state';
  import { useToken } from '#lib/api/client.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { builtinFor } from '#lib/dashboards/builtin.ts';
  import { parseDashboard } from '#lib/dashboards/schema.ts';
  import { listDashboards, loadDashboard } from '#lib/dashboards/store.ts';
  import Viewer from '#lib/dashboards/Viewer.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Empty, ErrorMessage, Page, toast } from '#lib/ui/index.ts';

  const RELOAD_MS = 30_000;

  let wall: HTMLElement;
  const id = $derived(page.params.id ?? '');
  const token = $derived(new URLSearchParams(page.url.hash.slice(1)).get('token') ?? undefined);
  $effect.pre(() => {
    useToken(token);
    return () => useToken(undefined);
  });

  const stored = resource(
    async (signal) => {
      void token;
      const builtin = builtinFor(id, token !== undefined || session.can('readAudit'));
      // A built-in dashboard needs no request, but a revoked link must be noticed.
      if (builtin) await listDashboards(signal);
      return builtin ?? parseDashboard((await loadDashboard(id, signal)).dashboard);
    },
    { everyMs: RELOAD_MS },
  );
  // As text, so that reloading an unchanged dashboard keeps its panels.
  const json = $derived(JSON.stringify(stored.data));
  const dashboard = $derived(json && JSON.parse(json));
</script>

<div class="wall" bind:this={wall}>
  {#if stored.error?.status === 401}
    <Page title="Wall display">
      <Empty title={token ? 'This link no longer works' : 'You are not signed in'}>
        An administrator can create a new link with Wall display on <a href={href(`/dashboards/${id}`)}>
          the dashboard
        </a>.
      </Empty>
    </Page>
  {:else if dashboard}
    <Viewer {dashboard} isWall>
      {#snippet actions()}
        <button class="button" type="button" onclick={() => wall.requestFullscreen().catch(toast.error)}>
          Full screen
        </button>
      {/snippet}
      <ErrorMessage error={stored.error} />
    </Viewer>
  {:else}
    <Page title="Wall display">
      {#if stored.error}<ErrorMessage error={stored.error} retry={stored.reload} />{:else}<p
          class="muted"
          aria-busy="true"
        >
          Loading…
        </p>{/if}
    </Page>
  {/if}
</div>

<style>
  .wall > :global(.page.page) {
    max-width: none;
  }
  .wall:fullscreen {
    overflow-y: auto;
    background: var(--ground);
  }
  :fullscreen button {
    display: none;
  }
</style>
