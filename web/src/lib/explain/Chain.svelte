<!-- The way from a cause to its symptom: a list that is drawn as boxes and arrows. -->
<script lang="ts">
  import type { ChainStep } from '#lib/api/types.ts';
  import { href } from '#lib/nav.ts';
  import { Text } from '#lib/ui/index.ts';

  let { steps }: { steps: ChainStep[] } = $props();

  /** More boxes would be too narrow side by side. */
  const ROW_STEPS_MAX = 4;
</script>

<div class="chain">
  <ol aria-label="From cause to symptom" class={{ short: steps.length <= ROW_STEPS_MAX }}>
    {#each steps as { name, state, connection, link }, index (index)}
      {const isLast = $derived(index === steps.length - 1)}
      <li>
        <svelte:element this={link ? 'a' : 'div'} class="step" href={link ? href(`/${link}`) : undefined}>
          {#if index === 0 || isLast}<small>{index === 0 ? 'Probable cause' : 'Symptom'}</small>{/if}
          <strong><Text text={name} /></strong>
          <span><Text text={state} /></span>
        </svelte:element>
        {#if !isLast}
          <div class="connection">
            <svg viewBox="0 0 24 24" aria-hidden="true"><path d="M12 1v22m-5-6 5 6 5-6" /></svg>
            <small><Text text={connection ?? ''} /></small>
          </div>
        {/if}
      </li>
    {/each}
  </ol>
</div>

<style>
  .chain {
    container-type: inline-size;
    overflow-wrap: anywhere;
  }
  .step {
    display: grid;
    align-content: center;
    min-height: var(--touch);
    padding: var(--s2) var(--s3);
    border: 1px solid var(--edge);
    border-radius: var(--round);
    color: var(--text);
    text-decoration: none;
  }
  li:first-child .step {
    border-color: var(--bad-mark);
    background: var(--bad-soft);
  }
  a strong {
    color: var(--accent);
    text-decoration: underline;
  }
  small {
    color: var(--text-2);
    font-size: var(--size-note);
  }
  .connection {
    display: flex;
    align-items: center;
    padding: var(--s1) var(--s2);
  }
  svg {
    flex: none;
    width: var(--s6);
    fill: none;
    stroke: currentColor;
    stroke-width: 1.5;
  }
  @container (min-width: 44rem) {
    .short,
    .short li {
      display: flex;
    }
    .short .step {
      min-width: 7rem;
    }
    .short .connection {
      flex: none;
      flex-direction: column-reverse;
      justify-content: center;
      max-width: 5.25rem;
      text-align: center;
    }
    .short svg {
      rotate: -90deg;
    }
  }
</style>
