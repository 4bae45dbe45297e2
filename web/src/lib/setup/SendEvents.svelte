<!-- Commands and configuration for common senders, with this node's address and a new writer token filled in. -->
<script lang="ts">
  import { absoluteUrl, api } from '#lib/api/index.ts';
  import { action } from '#lib/api/resource.svelte.ts';
  import { href } from '#lib/nav.ts';
  import type { Token } from '#lib/people/api.ts';
  import { session } from '#lib/session.svelte.ts';
  import { configFile, type NodeStatus } from '#lib/settings/status.ts';
  import { CodeBlock, ErrorMessage, Tabs } from '#lib/ui/index.ts';
  import { SENDERS } from './snippets';

  let { status }: { status: NodeStatus } = $props();

  let sender = $state('curl');
  let token = $state<Token>();

  const create = action(async () => {
    const name = `ingest-${new Date().toISOString().slice(0, 19).replace(/[-:]/g, '').replace('T', '-')}`;
    token = await api.post<Token>('/v1/tokens', { name, role: 'writer' });
  });

  const selfSigned = $derived(Boolean(session.state?.tls_fingerprint) && location.protocol === 'https:');
  const chosen = $derived(SENDERS.find(({ id }) => id === sender) ?? SENDERS[0]);
  const snippets = $derived(
    chosen.snippets({
      url: absoluteUrl(''),
      token: token?.secret ?? 'WRITER_TOKEN',
      syslog: status.ingest.sources.flatMap((source) =>
        source.door === 'syslog' && source.enabled ? source.listen : [],
      ),
      selfSigned,
      configFile: configFile(status),
    }),
  );
</script>

{#if !token}
  {#if session.open}
    <p><a href={href('/setup')}>Create the administrator</a> first; then you get a token for WRITER_TOKEN.</p>
  {:else if session.can('admin')}
    <div class="row">
      <button class="button primary" type="button" aria-disabled={create.busy} onclick={() => create.run()}>
        Create a writer token
      </button>
      <span>It replaces WRITER_TOKEN below.</span>
    </div>
    <ErrorMessage error={create.error} />
  {:else}
    <p>Ask an administrator for a token with the role writer, and put it in place of WRITER_TOKEN.</p>
  {/if}
{/if}
<Tabs label="Send with" tabs={SENDERS} bind:value={sender} />
<div class="stack" role="tabpanel" aria-label={chosen.label}>
  {#each snippets as { label, instruction, code } (label)}
    <p>{instruction}</p>
    <CodeBlock {code} {label} />
  {/each}
</div>
{#if sender !== 'syslog'}
  {#if selfSigned}
    <p class="note">This node made its own certificate: first copy tls.crt from its data directory to the sender.</p>
  {/if}
  {#if token}
    <p class="note">
      The token {token.name} can only send events and is not shown again after you leave. You can revoke it under
      <a href={href('/people/tokens')}>API tokens</a>.
    </p>
  {/if}
{/if}
