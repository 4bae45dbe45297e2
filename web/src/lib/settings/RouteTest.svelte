<!-- Shows which receivers would be notified of an incident with given labels. It sends nothing. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { ErrorMessage, Field } from '#lib/ui/index.ts';

  let labels = $state('severity=critical');
  let destinations = $state.raw<Api.DestinationStatus[]>();

  const test = action(async () => {
    destinations = undefined;
    const params = { label: labels.split('\n').flatMap((label) => label.trim() || []) };
    ({ destinations } = await api.get<Api.Destinations>('/v1/receivers/test', { params }));
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    void test.run();
  }
</script>

<form class="stack" {onsubmit}>
  <Field
    label="Incident labels"
    hint="One name=value per line. Nothing is sent."
    bind:value={labels}
    multiline
    mono
    rows={3}
  />
  <div><button class="button" aria-disabled={test.busy}>Show who is notified</button></div>
  <ErrorMessage error={test.error} />
  <div role="status">
    {#each destinations ?? [] as { receiver, policy, route, muted_by }, index (index)}
      <p>
        <strong>{[receiver, policy && `Policy ${policy}`].filter(Boolean).join(', ') || 'Nobody'}</strong>, by {route.length
          ? `the route ${route.join(', ')}`
          : 'the default route'}
        {#if muted_by}(muted now by {muted_by}){/if}
      </p>
    {:else}
      {#if destinations}Nobody would be notified.{/if}
    {/each}
  </div>
</form>
