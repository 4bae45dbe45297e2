<!-- A model's statements as plain text, followed by the numbered evidence that they cite. -->
<script lang="ts">
  import type { Citation, ModelAnswer, ModelStatement } from '#lib/api/types.ts';
  import Claims from '#lib/explain/Claims.svelte';
  import { Text } from '#lib/ui/index.ts';

  let { answer }: { answer: ModelAnswer } = $props();

  const key = ({ text, link }: Citation) => `${link} ${text}`;
  const cited = $derived.by(() => {
    const all = [...answer.summary, ...answer.causes, ...answer.next_steps].flatMap(({ citations }) => citations);
    return [...new Map(all.map((citation) => [key(citation), citation])).values()];
  });
  const numberOf = (citation: Citation) => cited.findIndex((other) => key(other) === key(citation)) + 1;
  const numbered = ({ text, events, link }: Citation, index: number) => ({
    text: `[${index + 1}] ${text}`,
    evidence: events,
    link,
  });
</script>

{#snippet list(statements: ModelStatement[], heading?: string)}
  {#if statements.length}
    {#if heading}<h4>{heading}</h4>{/if}
    <ul>
      {#each statements as { text, confidence, citations } (text)}
        <li>
          <Text {text} />
          {#if confidence}<span class="muted">({confidence} confidence)</span>{/if}
          <span class="muted">[{citations.map(numberOf).join(', ')}]</span>
        </li>
      {/each}
    </ul>
  {/if}
{/snippet}

{#if !answer.summary.length}
  <p>The model wrote no summary that the evidence supports.</p>
{/if}
{@render list(answer.summary)}
{@render list(answer.causes, 'Possible causes')}
{@render list(answer.next_steps, 'Next steps')}
{#if cited.length}
  <h4>Cited evidence</h4>
  <Claims claims={cited.map(numbered)} label="Cited evidence" />
{/if}
{#if answer.dropped}
  <p class="muted">Statements dropped for lack of evidence: {answer.dropped}.</p>
{/if}

<style>
  ul {
    display: grid;
    gap: var(--s1);
    padding-left: 1.5em;
    list-style: revert;
  }
</style>
