<!-- Who was notified, and whether each notification was delivered. -->
<script lang="ts">
  import { formatDuration, plural } from '#lib/format.ts';
  import { Status } from '#lib/ui/index.ts';
  import type { Delivery } from './timeline';

  let { deliveries }: { deliveries: Delivery[] } = $props();

  const STATES = {
    delivered: { tone: 'good', label: 'Delivered' },
    accepted: { tone: 'neutral', label: 'Accepted' },
    lost: { tone: 'bad', label: 'Not delivered' },
    failed: { tone: 'bad', label: 'Not delivered' },
    waiting: { tone: 'warn', label: 'Waiting' },
  } as const;

  function detail({ started, delivered, failure, node }: Delivery): string {
    if (delivered && failure) return 'the provider accepted it, but it reached no one';
    if (delivered) return `in ${formatDuration(Date.parse(delivered) - Date.parse(started))}, by ${node}`;
    if (!failure) return `sent by ${node}, not confirmed`;
    const reason = [failure.refused && 'rejected', failure.error].filter(Boolean).join(': ') || 'no response';
    return `${reason} (at least ${plural(failure.tries, 'attempt')} by ${node})`;
  }
</script>

<ul>
  {#each deliveries as delivery, index (index)}
    {const { tone, label } = $derived(STATES[delivery.state])}
    <li>
      <span>
        {delivery.receiver}
        {#if delivery.fallbackFor}<span class="note">fallback for {delivery.fallbackFor}</span>{/if}
      </span>
      <span><Status {tone}>{label}</Status></span>
      <span class="muted">{detail(delivery)}</span>
    </li>
  {/each}
</ul>

<style>
  ul {
    flex-basis: 100%;
  }
  li {
    display: grid;
    grid-template-columns: 8rem 8rem minmax(0, 1fr);
    gap: 0 var(--s3);
    padding-block: 2px;
  }
  li + li {
    border-top: 1px solid var(--line);
  }
  @media (max-width: 699px) {
    li {
      grid-template-columns: minmax(0, 1fr) auto;
    }
    .muted {
      grid-column: 1 / -1;
    }
  }
</style>
