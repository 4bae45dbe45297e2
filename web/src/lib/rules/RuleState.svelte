<!-- Whether a rule is active, and whether its latest text is the active one. -->
<script lang="ts">
  import { Status } from '#lib/ui/index.ts';
  import type { Rule } from './api';

  let { rule }: { rule: Rule } = $props();

  const STATES = {
    active: { tone: 'good', label: 'Active' },
    off: { tone: 'neutral', label: 'Inactive' },
    broken: { tone: 'bad', label: 'Error' },
    deleted: { tone: 'neutral', label: 'Deleted' },
  } as const;
</script>

<Status tone={STATES[rule.state].tone} icon={rule.state === 'off' ? 'pause' : undefined}>
  {STATES[rule.state].label}
</Status>
{#if rule.learning}<Status tone="neutral">Learning: {rule.learning}</Status>{/if}
{#if rule.latest > 1}
  <Status tone="warn">Conflict</Status>
{:else if rule.active_version && rule.active_version !== rule.version}
  <Status tone="warn">Older version</Status>
{/if}
