<!-- The history of runs, or the run that the URL parameter `id` names. -->
<script lang="ts">
  import { page } from '$app/state';
  import { capitalize } from '#lib/format.ts';
  import { setParams } from '#lib/nav.ts';
  import { Card, Field, Page } from '#lib/ui/index.ts';
  import RunDetails from '#lib/workflows/RunDetails.svelte';
  import RunList from '#lib/workflows/RunList.svelte';

  const STATES = ['', 'asking', 'running', 'succeeded', 'partial', 'failed', 'declined', 'cancelled'];
  const options = STATES.map((value) => ({ value, label: capitalize(value || 'all') }));

  const id = $derived(page.url.searchParams.get('id'));
  const wanted = $derived(page.url.searchParams.get('state') ?? '');
</script>

<Page title={id ? 'Workflow run' : 'Workflow runs'}>
  {#if id}
    {#key id}<RunDetails {id} />{/key}
  {:else}
    <Card title="History">
      <div class="row">
        <Field label="State" {options} bind:value={() => wanted, (value) => void setParams({ state: value })} />
      </div>
      <RunList inState={wanted || undefined} />
    </Card>
  {/if}
</Page>
