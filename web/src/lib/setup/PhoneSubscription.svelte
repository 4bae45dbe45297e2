<!-- How to get the pages of an ntfy receiver onto a phone. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { getDocument } from '#lib/documents/api.ts';
  import { Draft, pathOf } from '#lib/forms/draft.ts';
  import { CodeBlock, ErrorMessage, Text } from '#lib/ui/index.ts';

  let { receiver }: { receiver: string } = $props();

  async function loadChannel(signal: AbortSignal) {
    const { text } = await getDocument('receivers', receiver, signal);
    return new Draft(text).fields(pathOf('ntfy', 0), 'topic');
  }

  const saved = resource(loadChannel, { live: ['documents'] });
  const channel = $derived(saved.data);
</script>

{#if typeof channel?.topic === 'string'}
  <p>
    Install the app <strong>ntfy</strong> on your phone, tap <strong>+</strong>, and subscribe to this topic.
    {#if typeof channel.api === 'string'}Choose the server <code><Text text={channel.api} /></code>.{/if}
  </p>
  <CodeBlock code={channel.topic} label="ntfy topic" />
{/if}
<!-- A receiver of the node's own file has no document. -->
{#if saved.error?.status !== 404}<ErrorMessage error={saved.error} />{/if}
