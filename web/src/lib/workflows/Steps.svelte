<!-- The steps of a run or a dry run, with the rows and links that they have attached. -->
<script lang="ts">
  import type { RunStep } from '#lib/api/types.ts';
  import Remedy from '#lib/fleet/Remedy.svelte';
  import { capitalize, plural } from '#lib/format.ts';
  import { CodeBlock, Status, Time } from '#lib/ui/index.ts';
  import { TONES } from './api';

  let { steps, dry = false }: { steps: RunStep[]; dry?: boolean } = $props();

  /** The address comes from another server's response. */
  const isLink = (url: unknown): url is string => typeof url === 'string' && /^https?:\/\//.test(url);
</script>

<ol class="stack" aria-label="Steps">
  {#each steps as { name, state, summary, attempts, at, by, output } (name)}
    <li>
      <div class="row">
        <strong class="mono">{name}</strong>
        <Status tone={TONES[state]}>{dry && state === 'done' ? 'Ready' : capitalize(state)}</Status>
        {#if at}<span class="muted">{by}, <Time value={at} /></span>{/if}
        {#if attempts > 1}<span class="muted">{plural(attempts, 'attempt')}</span>{/if}
      </div>
      {#if summary}<p class="prose">{summary}</p>{/if}
      {#if state !== 'done'}<Remedy problem={summary} />{/if}
      {#if output.text}<CodeBlock code={String(output.text)} label="the result of {name}" />{/if}
      {#if output.body}<CodeBlock code={JSON.stringify(output.body, null, 2)} label="the response to {name}" />{/if}
      {#if isLink(output.url)}<a class="link" href={output.url} rel="external noreferrer">
          Open ticket {output.id}
        </a>{/if}
    </li>
  {/each}
</ol>

<style>
  p {
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
</style>
