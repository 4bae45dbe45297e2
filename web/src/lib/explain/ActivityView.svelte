<!-- What one address, user or host of a security incident did, and where it appears. -->
<script lang="ts">
  import type { Activity } from '#lib/api/types.ts';
  import Disclosure from '#lib/incidents/Disclosure.svelte';
  import Claims from './Claims.svelte';

  let { activity, open }: { activity: Activity; open: boolean } = $props();

  const parts = $derived({
    Before: activity.before,
    During: activity.during,
    After: activity.after,
    'Where it appears': activity.places,
    'Other incidents': activity.incidents,
  });
</script>

<Disclosure summary="Activity of the {activity.kind} {activity.name}" {open}>
  <dl>
    {#each Object.entries(parts) as [label, claims] (label)}
      <dt>{label}</dt>
      <dd>
        {#if claims.length}<Claims {claims} {label} />{:else}<p class="muted">Nothing was found.</p>{/if}
      </dd>
    {/each}
  </dl>
</Disclosure>

<style>
  dl {
    padding-left: var(--s3);
    border-left: 2px solid var(--line);
  }
  dt {
    font-weight: var(--bold);
  }
  dd + dt {
    margin-top: var(--s2);
  }
</style>
