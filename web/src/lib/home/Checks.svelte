<!-- The uptime checks that are not up. -->
<script lang="ts">
  import type { Resource } from '#lib/api/resource.svelte.ts';
  import type { CheckList } from '#lib/api/types.ts';
  import CheckState from '#lib/checks/CheckState.svelte';
  import { plural } from '#lib/format.ts';
  import { href } from '#lib/nav.ts';
  import { readable } from '#lib/sites/text.ts';
  import { Card, Loaded, Status, Text } from '#lib/ui/index.ts';
  import { troubledChecks } from './overview';

  let { checks }: { checks: Resource<CheckList> } = $props();

  const SHOWN_MAX = 6;
</script>

<Card title="Uptime checks">
  {#snippet actions()}<a class="link" href={href('/checks')}>All checks</a>{/snippet}
  <Loaded resource={checks}>
    {#snippet children(list)}
      {const troubled = $derived(troubledChecks(list))}
      {#each troubled.slice(0, SHOWN_MAX) as { id, name, state, reason } (id)}
        <div class="row">
          <CheckState {state} />
          <a class="link" href={href('/checks', { id })}><Text text={name} /></a>
          <span class="note"><Text text={readable(reason)} /></span>
        </div>
      {/each}
      {#if troubled.length > SHOWN_MAX}<p class="note">And {troubled.length - SHOWN_MAX} more.</p>{/if}
      {#each list.warnings as warning, index (index)}
        <Status tone="warn"><Text text={readable(warning)} /></Status>
      {/each}
      {#if list.checks.length === 0}
        <p class="muted">There are no checks yet. A check tells you when a website or a server stops answering.</p>
      {:else if !checks.error}
        {const up = $derived(list.checks.filter(({ state }) => state === 'up'))}
        <p class="muted">{up.length} of {plural(list.checks.length, 'check is', 'checks are')} up.</p>
      {/if}
    {/snippet}
  </Loaded>
</Card>
