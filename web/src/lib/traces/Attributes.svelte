<!-- Attributes by name. With a scope, each leads to the other traces that have the same value. -->
<script lang="ts">
  import LongText from '#lib/search/LongText.svelte';
  import { FILTER_LENGTH_MAX } from '#lib/search/vql.ts';
  import { Icon, Text } from '#lib/ui/index.ts';
  import { attributeName, searchNear, valueQuery } from './filter';
  import { attributeText } from './tree';

  interface Props {
    attributes: Record<string, unknown>;
    search?: { scope: 'span' | 'resource'; time: string };
  }
  let { attributes, search }: Props = $props();

  const entries = $derived(Object.entries(attributes).sort(([a], [b]) => a.localeCompare(b)));
</script>

{#if entries.length > 0}
  <dl class="mono" data-dense>
    {#each entries as [name, value] (name)}
      {const shown = $derived(attributeText(value))}
      <div>
        <dt><Text text={name} /></dt>
        <dd>
          <LongText value={shown} lines={6} />
          {#if search && typeof value !== 'object' && shown.length <= FILTER_LENGTH_MAX}
            {const q = $derived(valueQuery(attributeName(search.scope, name), value))}
            {const label = $derived(`Find traces with this ${name}`)}
            <a class="icon-button" href={searchNear(search.time, { q })} title={label} aria-label={label}>
              <Icon name="search" />
            </a>
          {/if}
        </dd>
      </div>
    {/each}
  </dl>
{/if}

<style>
  div {
    display: grid;
    grid-template-columns: min(38%, 28ch) minmax(0, 1fr);
    align-items: baseline;
    gap: var(--s2);
  }
  dt {
    color: var(--text-2);
    overflow-wrap: anywhere;
  }
  dd {
    display: flex;
    align-items: center;
    gap: var(--s1);
    min-height: 24px;
  }
</style>
