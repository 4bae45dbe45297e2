<!-- A document's YAML with line numbers. The node checks it while the user types; problems are marked at their line. -->
<script lang="ts">
  import { resource } from '#lib/api/resource.svelte.ts';
  import { capitalize, sentence } from '#lib/format.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import { ErrorMessage, Status } from '#lib/ui/index.ts';
  import { validate, type Fault } from './api';
  import InvisibleNote from '#lib/ui/InvisibleNote.svelte';

  interface Props {
    kind: string;
    /** The id under which the text is to be saved, if it is known. */
    id?: string;
    /** What the labels call the document. */
    noun?: string;
    value: string;
    readonly?: boolean;
  }
  let { kind, id: documentId, noun = 'document', value = $bindable(), readonly = false }: Props = $props();

  const id = $props.id();
  const typed = debounced(() => value);
  const lint = resource((signal) => validate(kind, typed.value, documentId, signal));
  const errors = $derived(lint.data?.errors ?? []);
  const warnings = $derived(lint.data?.warnings ?? []);
  const lines = $derived(value.split('\n'));
  let input: HTMLTextAreaElement;

  function goTo({ line, column }: Fault) {
    const offset = lines.slice(0, line - 1).reduce((sum, text) => sum + text.length + 1, column - 1);
    input.focus();
    input.setSelectionRange(offset, offset);
    input.previousElementSibling?.children[line - 1]?.scrollIntoView({ block: 'nearest' });
  }
</script>

{#snippet problem(fault: Fault, tone: 'bad' | 'warn', level: string)}
  <li>
    <button type="button" class="button" onclick={() => goTo(fault)}>
      <Status {tone}>{level} in line {fault.line}</Status>
    </button>
    <span>{sentence(fault.message)}</span>
  </li>
{/snippet}

<div class="editor mono">
  <!-- An invisible copy of the text sizes the editor, and keeps line numbers aligned when lines wrap. -->
  <div class="lines" data-verbatim aria-hidden="true">
    {#each lines as text, index (index)}
      <div
        class={{
          error: errors.some(({ line }) => line === index + 1),
          warning: warnings.some(({ line }) => line === index + 1),
        }}
      >
        <span>{text}</span>
      </div>
    {/each}
  </div>
  <textarea
    bind:this={input}
    bind:value
    {readonly}
    aria-label="{capitalize(noun)} YAML"
    aria-invalid={errors.length > 0}
    aria-describedby={id}
    spellcheck="false"
    autocomplete="off"
    autocapitalize="off"></textarea>
</div>
<InvisibleNote text={value} />
<div {id} role="status">
  {#if lint.error}
    <ErrorMessage error={lint.error} retry={lint.reload} />
  {:else if errors.length || warnings.length}
    <ul>
      {#each errors as fault, index (index)}{@render problem(fault, 'bad', 'Error')}{/each}
      {#each warnings as fault, index (index)}{@render problem(fault, 'warn', 'Warning')}{/each}
    </ul>
  {:else if lint.data && typed.value === value && !lint.outdated}
    <Status tone="good">The {noun} is valid</Status>
  {:else}
    <span class="muted">Checking…</span>
  {/if}
</div>

<style>
  .editor {
    --numbers: 5ch;
    position: relative;
    min-height: 8rem;
    border: 1px solid var(--edge);
    border-radius: var(--round);
    line-height: 1.25rem;
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
  .lines {
    padding-block: var(--s2);
    counter-reset: line;
  }
  .lines div {
    display: grid;
    grid-template-columns: var(--numbers) minmax(0, 1fr);
    padding-inline-end: var(--s2);
    counter-increment: line;
  }
  .lines div::before {
    padding-inline-end: 1.5ch;
    color: var(--text-2);
    text-align: end;
    white-space: nowrap;
    content: counter(line);
  }
  .lines span {
    visibility: hidden;
  }
  .warning {
    box-shadow: inset 3px 0 var(--warn-mark);
  }
  .error {
    background: var(--bad-soft);
    box-shadow: inset 3px 0 var(--bad-mark);
  }
  textarea {
    position: absolute;
    inset: 0;
    width: 100%;
    height: 100%;
    margin: 0;
    padding: var(--s2) var(--s2) var(--s2) var(--numbers);
    overflow: hidden;
    border: 0;
    border-radius: inherit;
    outline-offset: -1px;
    background: none;
    letter-spacing: inherit;
    overflow-wrap: inherit;
    resize: none;
  }
  li {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s3);
    align-items: center;
  }
  li > span {
    flex: 1 1 30ch;
    overflow-wrap: anywhere;
  }
</style>
