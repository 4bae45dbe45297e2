<!-- Versions of a rule that were saved concurrently, side by side, with the lines that differ marked. -->
<script lang="ts">
  import { shortVersion } from '#lib/documents/api.ts';
  import { Card, Notice, Time } from '#lib/ui/index.ts';
  import { type Version } from './api';

  type Props = { versions: Version[]; active: string | null; onload?: (text: string) => void };
  let { versions, active, onload }: Props = $props();

  const texts = $derived(versions.map(({ text }) => new Set(text.split('\n'))));
</script>

<Card title="Conflicting versions">
  <Notice tone="warn">
    This rule was edited in {versions.length} places at once. Load one version into the editor, add what you need from the
    others, and save to resolve the conflict.
  </Notice>
  <div class="cards">
    {#each versions as { version, at, by, text } (version)}
      <div class="stack">
        <h3>
          {shortVersion(version)}, saved on {by} at <Time value={at} />
          {#if version === active}<span class="badge">Active</span>{/if}
        </h3>
        {#if text}
          <div class="code mono">
            {#each text.trimEnd().split('\n') as line, index (index)}
              <svelte:element this={texts.every((other) => other.has(line)) ? 'span' : 'mark'}>{line}</svelte:element>
            {/each}
          </div>
          {#if onload}
            <button type="button" class="button" onclick={() => onload(text)}>Load {shortVersion(version)}</button>
          {/if}
        {:else}
          <p>This version deletes the rule.</p>
        {/if}
      </div>
    {/each}
  </div>
</Card>

<style>
  .code {
    padding-block: var(--s2);
    border-radius: var(--round);
    background: var(--inset);
  }
  .code > * {
    display: block;
    min-height: 1lh;
    padding-inline: var(--s3);
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  .code :global(mark) {
    background: var(--selected);
    box-shadow: inset 3px 0 var(--accent);
    color: inherit;
  }
</style>
