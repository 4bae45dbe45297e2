<!-- Joins a cluster with a ticket, or by address after a member has compared four words. -->
<script lang="ts">
  import { api, type Options } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { autofocus } from '#lib/ui/focus.ts';
  import { session } from '#lib/session.svelte.ts';
  import { ErrorMessage, Field } from '#lib/ui/index.ts';
  import { onDestroy, type Snippet } from 'svelte';

  type Props = { options: Options; onjoined: (member: string) => void; children: Snippet };
  let { options, onjoined, children }: Props = $props();

  const RETRY_MS = 2000;
  let target = $state('');
  let pending = $state<Api.JoinStatus>();
  let timer: ReturnType<typeof setTimeout> | undefined;
  let waiting = false;

  const join = action(async () => {
    // The Sites page offers the ticket as a whole command.
    const body = { target: target.trim().replace(/^vigil join\s+/, '') };
    try {
      const status = await api.post<Api.JoinStatus>('/v1/join', body, options);
      if (status.state === 'joined') return onjoined(status.by);
      if (!waiting) return;
      pending = status;
      timer = setTimeout(join.run, RETRY_MS);
    } catch (error) {
      stop();
      throw error;
    }
  });

  function onsubmit(event: SubmitEvent) {
    event.preventDefault();
    waiting = true;
    void join.run();
  }

  function stop() {
    clearTimeout(timer);
    waiting = false;
    pending = undefined;
  }
  onDestroy(stop);
</script>

{#if pending}
  <div class="stack">
    <p tabindex="-1" {@attach autofocus}>
      Waiting for approval. Ask an administrator of <strong>{pending.by}</strong> to open Nodes and approve
      {session.node || 'this node'} only if they see the same four words.
    </p>
    <ol aria-label="Words to compare">
      {#each pending.words.split(' ') as word, index (index)}<li>{word}</li>{/each}
    </ol>
    <div><button class="button" type="button" onclick={stop}>Stop waiting</button></div>
  </div>
{:else}
  <form class="stack" {onsubmit}>
    {@render children()}
    <Field
      label="Ticket or address"
      hint="Get a ticket under Nodes on any member. With a member's peer address (host:7701) instead, an administrator there approves this node."
      bind:value={target}
      autocomplete="off"
      spellcheck={false}
      mono
      required
    />
    <ErrorMessage error={join.error} />
    <div>
      <button class="button primary" aria-disabled={join.busy}>{join.busy ? 'Joining…' : 'Join cluster'}</button>
    </div>
  </form>
{/if}

<style>
  ol {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(120px, 1fr));
    gap: var(--s2);
  }
  li {
    padding: var(--s3);
    border: 1px solid var(--line);
    border-radius: var(--round);
    background: var(--surface);
    font: var(--bold) var(--size-head) var(--mono);
  }
</style>
