<!-- The history of a rule, newest first. -->
<script lang="ts">
  import { shortVersion } from '#lib/documents/api.ts';
  import { formatTime } from '#lib/format.ts';
  import Disclosure from '#lib/incidents/Disclosure.svelte';
  import { session } from '#lib/session.svelte.ts';
  import { Card, CodeBlock } from '#lib/ui/index.ts';
  import { type RuleDetails, type Version } from './api';

  let { rule, onload }: { rule: RuleDetails; onload: (text: string) => void } = $props();

  function summary({ version, at, by, text }: Version): string {
    const state = version === rule.active_version ? ' (active)' : text ? '' : ' (deleted)';
    return `${formatTime(at)} on ${by}${state}`;
  }
</script>

<Card title="Versions">
  <ul>
    {#each rule.versions.toReversed() as item (item.version)}
      <li>
        <Disclosure summary={summary(item)}>
          {#if item.text}
            <CodeBlock code={item.text} label="version {shortVersion(item.version)}" />
            {#if session.can('operate')}
              <button type="button" class="button" onclick={() => onload(item.text)}>
                Load {shortVersion(item.version)} into the editor
              </button>
            {/if}
          {:else}
            <p>This version deletes the rule.</p>
          {/if}
        </Disclosure>
      </li>
    {/each}
  </ul>
</Card>
