<!-- Sends a test notification to one receiver and shows the outcome for each of its channels. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { confirm, ErrorMessage, Status } from '#lib/ui/index.ts';

  /** With a `route`, the test goes there, and `receiver` is only a name to show. */
  let { receiver, route }: { receiver: string; route?: string } = $props();

  let deliveries = $state.raw<Api.DeliveryStatus[]>([]);

  const send = action(async () => {
    deliveries = [];
    const params = route ? {} : { receiver };
    ({ deliveries } = await api.post<Api.Deliveries>(route ?? '/v1/receivers/test', undefined, { params }));
  });

  async function onclick() {
    const message =
      'This is a real message on all of its channels, and it may page somebody. Unsaved changes are not used.';
    if (await confirm({ title: `Send a test to ${receiver}?`, message, action: 'Send test' })) await send.run();
  }
</script>

<div class="row">
  <button class="button" type="button" aria-disabled={send.busy} {onclick}>
    Send test<span class="sr-only">&nbsp;to {receiver}</span>
  </button>
  <div role="status">
    {#if send.busy}Sending…{/if}
    {#each deliveries as { channel, error, unconfirmed }, at (at)}
      <p>
        {#if unconfirmed}<Status tone="neutral">Accepted, not confirmed</Status>{:else}<Status
            tone={error ? 'bad' : 'good'}
          >
            {error ? 'Not delivered' : 'Delivered'}
          </Status>{/if}
        {channel}{error ? `: ${error}` : ''}
      </p>
    {/each}
  </div>
</div>
<ErrorMessage error={send.error} />
