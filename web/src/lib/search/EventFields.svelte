<!-- All fields of an event, each with buttons that filter for its value, exclude it, or show it as a column. -->
<script lang="ts">
  import { traceOf } from '$lib/traces/id';
  import TraceLink from '$lib/traces/TraceLink.svelte';
  import { Icon } from '$lib/ui';
  import LongText from './LongText.svelte';
  import { cellOf } from './common';
  import { fieldsOf, text, truncate, type FieldActions, type Row } from './row';
  import { FILTER_LENGTH_MAX } from './vql';

  let { event, actions }: { event: Row; actions: FieldActions } = $props();

  const STEP = 100;
  let limit = $state(STEP);
  const fields = $derived(fieldsOf(event));
  const messageField = $derived(cellOf(event, 'message').name);
  const traceField = $derived(traceOf(event)?.field);
</script>

<h3 class="sr-only">Fields</h3>
<dl class="mono" data-dense>
  {#each fields.slice(0, limit) as [name, value] (name)}
    <div>
      <dt>{name}</dt>
      <dd>
        {#if name === messageField}
          <!-- The whole message is at the top of the panel. -->
          <span class="message">{truncate(text(value), 100)}</span>
        {:else if name === traceField}<TraceLink row={event}>{text(value)}</TraceLink>
        {:else}<LongText value={value === null ? 'null' : text(value)} lines={2} length={160} />{/if}
        <span class="buttons">
          {#if text(value).length <= FILTER_LENGTH_MAX}
            <button
              class="icon-button"
              type="button"
              title="Filter for this value"
              aria-label="Filter for this {name}"
              onclick={() => actions.filter(name, value, false)}
            >
              <Icon name="plus" />
            </button>
            <button
              class="icon-button"
              type="button"
              title="Exclude this value"
              aria-label="Exclude this {name}"
              data-exclude
              onclick={() => actions.filter(name, value, true)}
            >
              <Icon name="minus" />
            </button>
          {/if}
          <button
            class="icon-button"
            type="button"
            title="Show as column"
            aria-label="Show {name} as column"
            aria-pressed={actions.columns.includes(name)}
            onclick={() => actions.toggleColumn(name)}
          >
            <Icon name="table" />
          </button>
        </span>
      </dd>
    </div>
  {/each}
</dl>
{#if fields.length > limit}
  <button class="button" type="button" onclick={() => (limit += 4 * STEP)}>
    Show more fields ({fields.length - limit})
  </button>
{/if}

<style>
  dl > div {
    display: grid;
    grid-template-columns: 28% minmax(0, 1fr);
    align-items: baseline;
    gap: var(--s2);
  }
  dl > div:hover {
    background: var(--inset);
  }
  dt {
    color: var(--text-2);
    overflow-wrap: anywhere;
  }
  dd {
    display: grid;
    grid-template-columns: minmax(0, 1fr) auto;
    align-items: center;
  }
  .message {
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .buttons {
    display: flex;
    align-self: start;
  }
  [aria-pressed='true'] {
    background: var(--selected);
    color: var(--accent);
  }
  @media (max-width: 479px) {
    dl > div {
      grid-template-columns: minmax(0, 1fr);
      gap: 0;
      padding-bottom: var(--s1);
    }
  }
</style>
