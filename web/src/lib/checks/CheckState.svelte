<!-- The state of a check, or of one of its sites. -->
<script lang="ts">
  import type { CheckState } from '#lib/api/types.ts';
  import { Status } from '#lib/ui/index.ts';
  import { STATES } from './api';

  let { state, site }: { state: CheckState; site?: string } = $props();

  const { label, tone } = $derived(STATES[state] ?? { label: state, tone: 'neutral' });
</script>

<Status {tone}>
  {#if !site}{label}{:else if state === 'up'}{site}<span class="sr-only">: up</span>{:else}{site}: {label.toLowerCase()}{/if}
</Status>
