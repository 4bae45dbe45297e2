<!-- What failed and what to do about it. Renders nothing without an error. -->
<script lang="ts">
  import { toApiError } from '#lib/api/index.ts';
  import { sentence } from '#lib/format.ts';
  import Notice from './Notice.svelte';

  let { error, retry }: { error: unknown; retry?: () => unknown } = $props();

  const failure = $derived(error ? toApiError(error) : undefined);
  // The node's hint for a missing role or scope is about tokens and the command line.
  const hint = $derived(
    /^(role_needed|scope_limited|class_denied)$/.test(failure?.code ?? '')
      ? 'Ask an administrator for access.'
      : failure?.hint,
  );
</script>

<!-- The node marks names and commands with backticks. -->
{#snippet marked(text: string)}
  {#each sentence(text).split(/`([^`]*)`/) as part, index (index)}{#if index % 2}<code>
        {part}
      </code>{:else}{part}{/if}{/each}
{/snippet}

{#if failure}
  <Notice tone={failure.status === 403 ? 'warn' : 'bad'}>
    <p><strong>{@render marked(failure.message)}</strong></p>
    {#if hint}<p>{@render marked(hint)}</p>{/if}
    {#if retry && failure.status !== 403}
      <button class="button" type="button" onclick={() => retry()}>Retry</button>
    {/if}
  </Notice>
{/if}
