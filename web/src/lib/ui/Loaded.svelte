<!-- Renders a resource's data, or its loading or error state. Old data stays visible below an error. -->
<script lang="ts" generics="T">
  import type { Resource } from '#lib/api/resource.svelte.ts';
  import type { Snippet } from 'svelte';
  import ErrorMessage from './ErrorMessage.svelte';

  let { resource, children }: { resource: Resource<T>; children: Snippet<[T]> } = $props();
</script>

<ErrorMessage error={resource.error} retry={resource.reload} />
{#if resource.data !== undefined}
  {@render children(resource.data)}
{:else if resource.loading && !resource.error}
  <p class="loading muted" aria-busy="true">Loading…</p>
{/if}
