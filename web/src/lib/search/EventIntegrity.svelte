<!-- Who signed an event, whether the signature holds, which nodes have a replica, and the downloadable proof. -->
<script lang="ts">
  import { api, download } from '#lib/api/index.ts';
  import type * as Api from '#lib/api/types.ts';
  import { action, resource } from '#lib/api/resource.svelte.ts';
  import { formatNumber, formatZoned, sentence } from '#lib/format.ts';
  import { ErrorMessage, Icon, Loaded, Site, Status } from '#lib/ui/index.ts';
  import LongText from './LongText.svelte';
  import { eventPath } from './query';

  let { id }: { id: string } = $props();

  const STATES = {
    held: { label: 'stored', mark: 'ok' },
    pending: { label: 'not yet replicated', mark: 'behind' },
    unknown: { label: 'offline, not confirmed', mark: 'missing' },
    not_kept: { label: 'does not keep these events', mark: 'behind' },
  } as const;

  const provenance = resource(
    async (signal) => ({ id, ...(await api.get<Api.Provenance>(`${eventPath(id)}/provenance`, { signal })) }),
    { live: ['peers'] },
  );
  const saveProof = action(() =>
    download(`/v1/audit/proof/${encodeURIComponent(id)}`, `event-${id.split('.').slice(2).join('-')}.proof`),
  );
</script>

<header>
  <h3>Integrity</h3>
  <button class="button ghost" type="button" onclick={saveProof.run}><Icon name="download" />Download proof</button>
</header>
<ErrorMessage error={saveProof.error} />
<Loaded resource={provenance}>
  {#snippet children(event)}
    <!-- The result for the previous event must never appear under this one. -->
    {#if event.id === id}
      {#if event.verified}
        <Status tone="good">Unchanged since {event.author} signed it</Status>
      {:else}
        <Status tone="bad">Verification failed</Status>
        <p>{sentence(event.problem)}</p>
      {/if}
      <dl class="kv">
        <div>
          <dt>Replicas</dt>
          <dd>
            {event.replicas.filter(({ state }) => state === 'held').length} of {event.replicas.length}
            <ul>
              {#each event.replicas as { name, this_node, state }, at (at)}
                <li class="row">
                  <Site {name} state={this_node && state === 'held' ? 'self' : STATES[state].mark} />
                  {name} <span class="note">{STATES[state].label}</span>
                </li>
              {/each}
            </ul>
          </dd>
        </div>
      </dl>
      <details>
        <summary>Signature and checkpoint</summary>
        <dl class="kv">
          <div>
            <dt>Signature</dt>
            <dd><LongText value={event.signature} length={24} /></dd>
          </div>
          <div>
            <dt>Position</dt>
            <dd>Block {formatNumber(event.block)}, offset {formatNumber(event.offset)}</dd>
          </div>
          <div>
            <dt>Checkpoint</dt>
            <dd>
              {#if event.checkpoint}
                {formatZoned(event.checkpoint)}, {event.witnesses.length
                  ? `witnessed by ${event.witnesses.join(', ')}`
                  : 'no witnesses'}
              {:else}
                This event is not in a signed checkpoint yet
              {/if}
            </dd>
          </div>
        </dl>
        <p class="note">
          Anyone can check the proof offline with <code>vigil-verify</code>. Downloads are recorded in the audit log.
        </p>
      </details>
    {/if}
  {/snippet}
</Loaded>

<style>
  header {
    display: flex;
    align-items: center;
    justify-content: space-between;
    margin: calc(-1 * var(--s2)) calc(-1 * var(--s2)) 0 0;
  }
  dl {
    margin-block: var(--s2);
  }
</style>
