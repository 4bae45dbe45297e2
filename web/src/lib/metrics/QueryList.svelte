<!-- Edits the PromQL queries of a chart, each with its legend. -->
<script lang="ts">
  import { tick, type Snippet } from 'svelte';
  import { QUERIES_MAX, type MetricQuery } from '#lib/dashboards/schema.ts';
  import { coarseJson, type Context } from '#lib/dashboards/variables.ts';
  import QueryEditor from '#lib/search/QueryEditor.svelte';
  import { Icon } from '#lib/ui/index.ts';
  import { logql, promql } from './language';

  interface Props {
    /** At least one. */
    queries: MetricQuery[];
    context: Context;
    onchange: (queries: MetricQuery[]) => void;
    onrun: () => void;
    /** The queries are LogQL, which is only highlighted. */
    loki?: boolean;
    /** Further buttons. */
    children?: Snippet;
  }
  let { queries, context, onchange, onrun, loki = false, children }: Props = $props();

  let list: HTMLElement;

  // A refresh must not take the suggestions from somebody who is typing.
  const coarse = $derived(coarseJson(context, 300_000));
  const language = $derived(loki ? logql : promql(JSON.parse(coarse)));

  const numbered = (name: string, index: number) => (queries.length > 1 ? `${name} ${index + 1}` : name);
  const update = (index: number, change: Partial<MetricQuery>) =>
    onchange(queries.with(index, { ...queries[index], ...change }));

  export async function focus() {
    await tick();
    [...list.querySelectorAll('textarea')].at(-1)?.focus();
  }

  function add() {
    onchange([...queries, { query: '', legend: '' }]);
    void focus();
  }

  function remove(index: number) {
    onchange(queries.toSpliced(index, 1));
    onrun();
    void focus();
  }

  // In a dialog, Enter would submit the form.
  function runOnEnter(event: KeyboardEvent) {
    if (event.key !== 'Enter' || event.isComposing) return;
    event.preventDefault();
    onrun();
  }
</script>

<div class="queries" bind:this={list}>
  {#each queries as { query, legend }, index (index)}
    <div class="query">
      <div class="editor">
        <QueryEditor
          label={numbered('Query', index)}
          bind:value={() => query, (query) => update(index, { query })}
          {language}
          {onrun}
        />
      </div>
      <input
        class="input mono"
        aria-label={numbered('Legend', index)}
        placeholder={'Legend, as in {{job}}'}
        spellcheck="false"
        bind:value={() => legend, (legend) => update(index, { legend })}
        onkeydown={runOnEnter}
      />
      {#if queries.length > 1}
        <button class="button ghost" type="button" aria-label="Remove query {index + 1}" onclick={() => remove(index)}>
          <Icon name="trash" />
        </button>
      {/if}
    </div>
  {/each}
  <div class="row buttons">
    {#if queries.length < QUERIES_MAX}
      <button class="button" type="button" onclick={add}><Icon name="plus" />Add query</button>
    {/if}
    {@render children?.()}
  </div>
</div>

<style>
  .queries {
    display: grid;
    grid-template-columns: minmax(0, 1fr);
    gap: var(--s2);
  }
  .query {
    --face: var(--touch);
    display: flex;
    flex-wrap: wrap;
    align-items: start;
    gap: var(--s1) var(--s2);
  }
  /* Below the legends, where the editor's suggestions do not cover them. */
  .buttons {
    justify-content: end;
  }
  .editor {
    flex: 100 1 24rem;
    min-width: 0;
  }
  input {
    flex: 1 1 11.5rem;
    width: 0;
  }
</style>
