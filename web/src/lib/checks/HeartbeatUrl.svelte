<!-- Shows the secret URL of a heartbeat on request, and rotates it. -->
<script lang="ts">
  import { action } from '#lib/api/resource.svelte.ts';
  import { Card, CodeBlock, confirm, ErrorMessage } from '#lib/ui/index.ts';
  import { heartbeatUrl } from './api';

  let { id }: { id: string } = $props();

  let url = $state('');
  const load = action(async (rotate: boolean) => (url = await heartbeatUrl(id, rotate)));

  async function rotate() {
    const message = 'The present URL stops working. Give the job the new one.';
    if (await confirm({ title: 'Rotate the URL?', message, action: 'Rotate', danger: true })) await load.run(true);
  }
</script>

<Card title="Secret URL">
  {#if url}
    <CodeBlock code={url} label="the URL" />
    <p>The job calls it when it has succeeded, or adds <code>/start</code>, <code>/fail</code> or its exit code:</p>
    <CodeBlock code={`your-job; curl -fsS --retry 3 ${url}/$?`} label="the command" />
  {/if}
  <ErrorMessage error={load.error} />
  <div class="row">
    {#if url}
      <button type="button" class="button" onclick={rotate}>Rotate</button>
    {:else}
      <button type="button" class="button" onclick={() => load.run(false)}>Show the URL</button>
    {/if}
  </div>
</Card>
