<!-- A built-in dashboard. It is read-only; editing starts a copy. -->
<script lang="ts">
  import { navigate } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import Editor from './Editor.svelte';
  import { copyOf, type Dashboard } from './schema';
  import Viewer from './Viewer.svelte';

  let { dashboard }: { dashboard: Dashboard } = $props();

  let copy = $state.raw<Dashboard>();
</script>

{#if copy}
  <Editor dashboard={copy} ondone={(id) => (id ? navigate(`/dashboards/${id}`) : (copy = undefined))} />
{:else}
  <Viewer {dashboard}>
    {#snippet actions()}
      {#if session.can('operateAll')}
        <button class="button" type="button" onclick={() => (copy = copyOf(dashboard))}>Make a copy</button>
      {/if}
    {/snippet}
  </Viewer>
{/if}
