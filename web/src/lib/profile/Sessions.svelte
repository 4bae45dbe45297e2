<!-- The open sessions at a path of the API, each with a button that ends it. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { ErrorMessage, Loaded, Notice, Time, toast } from '#lib/ui/index.ts';
  import { describeClient, describeMethod } from './sessions';

  let { path }: { path: string } = $props();

  const list = resource((signal) => api.get<Api.SessionList>(path, { signal }));
  const end = action(async (id: string) => {
    await api.delete(`${path}/${id}`).finally(list.reload);
    toast('Session ended');
  });
</script>

<Loaded resource={list}>
  {#snippet children({ sessions, warnings })}
    {#each warnings as warning (warning)}<Notice tone="warn">Warning: {warning}.</Notice>{/each}
    <ul aria-label="Sessions">
      {#each sessions as { id, method, started, ends, address, user_agent, current } (id)}
        {const client = $derived(describeClient(user_agent))}
        <li>
          <div>
            <strong title={user_agent}>{client}</strong>
            {#if current}<span class="badge">this session</span>{/if}
            <p class="muted">{describeMethod(method)}{address && `, from ${address}`}</p>
            <p class="note">Signed in <Time value={started} />, ends by <Time value={ends} /></p>
          </div>
          {#if !current}
            <button class="button danger" type="button" aria-disabled={end.busy} onclick={() => end.run(id)}>
              End<span class="sr-only">&nbsp;the session of {client}</span>
            </button>
          {/if}
        </li>
      {:else}
        <li>No session is open.</li>
      {/each}
    </ul>
    <ErrorMessage error={end.error} />
    <p class="note">A session that was not used for an hour has expired, even if it is listed.</p>
  {/snippet}
</Loaded>

<style>
  li {
    display: flex;
    align-items: center;
    gap: var(--s3);
    padding-block: var(--s3);
    border-bottom: 1px solid var(--line);
  }
  li:first-child {
    padding-top: 0;
  }
  li > div {
    flex: 1;
    overflow-wrap: anywhere;
  }
</style>
