<!-- Lines that only a node's own file can hold, with the file of each node and, live, whether it has them. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type { FleetFiles } from '#lib/api/types.ts';
  import { session } from '#lib/session.svelte.ts';
  import { RELOAD_MS } from '#lib/settings/status.ts';
  import { CodeBlock, ErrorMessage, Status, Text } from '#lib/ui/index.ts';
  import { untrack } from 'svelte';
  import { concerned } from './file-changes';
  import { fileAppearance } from './fleet';

  type Props = {
    lines: string;
    /** The dotted key that the lines set. */
    setting: string;
    /** An item or key that the setting must have. */
    contains?: string;
    /** The names of the nodes that need the change. By default, all. */
    nodes?: string[];
    /** Called when the last node that answers has taken up the change. */
    ondone?: () => void;
  };
  let { lines, setting, contains, nodes, ondone }: Props = $props();

  // Plain values, so that a refresh of the page around it does not start the request again.
  const path = $derived(`/v1/fleet/files/${encodeURIComponent(setting)}`);
  const item = $derived(contains);
  async function load(signal: AbortSignal) {
    if (!session.can('operateAll')) return undefined;
    return api.get<FleetFiles>(path, { params: { contains: item }, signal });
  }
  const files = resource(load, { everyMs: RELOAD_MS });
  const shown = $derived(concerned(files.data?.nodes ?? [], { setting, contains }, nodes));

  let wasWaiting = false;
  $effect(() => {
    const answering = shown.filter((node) => node.path);
    if (!answering.length) return;
    const isWaiting = answering.some(({ state }) => state !== 'present');
    if (wasWaiting && !isWaiting) untrack(() => ondone?.());
    wasWaiting = isWaiting;
  });
</script>

<div class="change">
  <p>
    Add this to the settings file of {shown.length === 1 ? 'the' : 'each'} node. If the file has one of these keys already,
    add to it.
    {#if files.data}{files.data.needs_restart ? 'Then restart the node.' : 'No restart is needed.'}{/if}
  </p>
  <CodeBlock code={lines} label="the lines for {setting}" />
  <ErrorMessage error={files.error} />
  {#if shown.length && !files.error}
    <ul aria-label="Nodes that need {setting}" aria-live="polite">
      {#each shown as file (file.node)}
        {const { tone, label } = $derived(fileAppearance(file.state))}
        <li>
          <strong><Text text={file.name} /></strong>
          {#if file.path}<code><Text text={file.path} /></code>{/if}
          <Status {tone}>{label}</Status>
        </li>
      {/each}
    </ul>
  {/if}
</div>

<style>
  .change,
  ul {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s2);
    max-width: 48rem;
  }
  ul {
    margin: 0;
    padding: 0;
  }
  li {
    display: flex;
    flex-wrap: wrap;
    align-items: center;
    gap: 0 var(--s3);
    overflow-wrap: anywhere;
  }
</style>
