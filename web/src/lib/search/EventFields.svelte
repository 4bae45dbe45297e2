<!-- All fields of an event, each with buttons that filter for its value, exclude it, or show it as a column. -->
<script lang="ts">
  import { plural } from '#lib/format.ts';
  import { traceOf } from '#lib/traces/id.ts';
  import TraceLink from '#lib/traces/TraceLink.svelte';
  import { Icon, Text } from '#lib/ui/index.ts';
  import LongText from './LongText.svelte';
  import { cellOf } from './common';
  import { fieldsOf, text, type FieldActions, type Row } from './row';
  import { escapePattern } from './terms';
  import { FILTER_LENGTH_MAX } from './vql';

  interface Props {
    event: Row;
    actions: FieldActions;
    terms?: RegExp;
    /** Only fields with this text in their name or value are listed. */
    wanted: string;
  }
  let { event, actions, terms, wanted = $bindable() }: Props = $props();

  const NEEDS_WIDTH = /\n.|^.{160}|\{"/;
  const FEW = 5;
  const STEP = 100;
  let limit = $state(STEP);
  const all = $derived(fieldsOf(event));
  const pattern = $derived(wanted.trim() ? new RegExp(escapePattern(wanted.trim()), 'iu') : undefined);
  const fields = $derived(all.filter(([name, value]) => !pattern || pattern.test(name) || pattern.test(text(value))));
  const messageField = $derived(cellOf(event, 'message').name);
  const traceField = $derived(traceOf(event)?.field);
</script>

<h3 class="sr-only">Fields</h3>
{#if all.length > FEW || wanted}
  <div class="find">
    <input
      class="input"
      type="search"
      aria-label="Find a field or value"
      placeholder="Find a field or value"
      bind:value={wanted}
    />
    <span class="note" role="status">{pattern ? `${fields.length} of ` : ''}{plural(all.length, 'field')}</span>
  </div>
{/if}
<dl class="mono" data-dense>
  {#each fields.slice(0, limit) as [name, value] (name)}
    <div class={{ long: name !== messageField && NEEDS_WIDTH.test(text(value)) }}>
      <dt><Text text={name} terms={pattern} /></dt>
      <dd>
        {#if name === messageField}
          <!-- The whole message is at the top of the panel. -->
          <span class="message"><Text text={text(value)} end={300} /></span>
        {:else if name === traceField}<TraceLink row={event}>{text(value)}</TraceLink>
        {:else}<LongText
            value={value === null ? 'null' : text(value)}
            lines={12}
            length={400}
            terms={pattern ?? terms}
          />{/if}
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
    grid-template-columns: min(34%, 18rem) minmax(0, 1fr);
    align-items: baseline;
    gap: var(--s2);
  }
  /* Stack traces and JSON get the whole width, below their name and buttons. */
  dl > .long {
    position: relative;
    display: block;
  }
  .long dt {
    min-height: var(--row);
    padding-inline-end: calc(3 * var(--row));
    align-content: center;
  }
  .long dd {
    padding-inline-start: var(--s2);
    border-inline-start: 2px solid var(--line);
  }
  .long .buttons {
    position: absolute;
    inset: 0 0 auto auto;
  }
  .find {
    display: grid;
    grid-template-columns: minmax(0, 28rem) max-content;
    align-items: center;
    gap: var(--s2);
    margin-top: calc(-1 * var(--s2));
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
