<!-- Changes a query by clicks: its figure, how its series are combined, and the labels that break it down. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { ErrorMessage, Field, Text } from '#lib/ui/index.ts';
  import { fetchLabels, type Period } from './api';
  import { selectorOf } from './promql';
  import { canCombine, COMBINATIONS, FIGURES, FIGURES_OF, isStructural, toggleLabel } from './recipe';
  import type { Combination, Figure, Recipe } from './recipe';

  let { recipe, period, onchange }: { recipe: Recipe; period: Period; onchange: (recipe: Recipe) => void } = $props();

  const COMBINATION_OPTIONS = Object.entries(COMBINATIONS).map(([value, label]) => ({ value, label }));

  const selector = $derived(selectorOf(recipe.metric));
  const labels = resource((signal) => {
    // A refresh of the chart does not ask again.
    const asked = untrack(() => period);
    return fetchLabels(selector, asked, signal);
  });
  const offered = $derived(labels.outdated ? [] : (labels.data ?? []).filter((label) => !isStructural(label)));
  const figures = $derived(FIGURES_OF[recipe.kind].map((value) => ({ value, label: FIGURES[value] })));

  const show = (figure?: string) => onchange({ ...recipe, figure: figure as Figure });
  const combine = (combination?: string) => onchange({ ...recipe, combination: combination as Combination });
</script>

<div class="recipe">
  {#if figures.length > 1}<Field label="Show" options={figures} bind:value={() => recipe.figure, show} />{/if}
  {#if canCombine(recipe)}
    <Field label="Combine" options={COMBINATION_OPTIONS} bind:value={() => recipe.combination, combine} />
  {/if}
  {#if offered.length > 0}
    <div role="group" aria-label="Break down by">
      <strong aria-hidden="true">Break down by</strong>
      <div class="row">
        {#each offered as label (label)}
          <button
            class="button"
            type="button"
            aria-pressed={recipe.by.includes(label)}
            onclick={() => onchange(toggleLabel(recipe, label))}
          >
            <Text text={label} />
          </button>
        {/each}
      </div>
    </div>
  {/if}
  <ErrorMessage error={labels.error} retry={labels.reload} />
</div>

<style>
  .recipe {
    display: flex;
    flex-wrap: wrap;
    gap: var(--s2) var(--s4);
    padding: var(--s3) var(--s4);
    border-bottom: 1px solid var(--line);
  }
  [aria-pressed='true'] {
    background-color: var(--selected);
    color: var(--accent);
    font-weight: var(--bold);
  }
</style>
