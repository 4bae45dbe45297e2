<!-- Errors or warnings in rule files, each with its file and line. -->
<script lang="ts">
  import { sentence } from '#lib/format.ts';
  import { Status } from '#lib/ui/index.ts';
  import type { Fault } from './api';

  let { faults, tone, title }: { faults: Fault[]; tone: 'bad' | 'warn'; title: string } = $props();

  const SHOWN = 100;
</script>

{#if faults.length}
  <h3><Status {tone}>{title}</Status></h3>
  <ul class="stack">
    {#each faults.slice(0, SHOWN) as { name, line, message }, index (index)}
      <li><code>{name}:{line}</code> {sentence(message)}</li>
    {/each}
    {#if faults.length > SHOWN}<li>The first {SHOWN} are shown. <code>vigil rules lint</code> lists all.</li>{/if}
  </ul>
{/if}
