<!-- Shows what the formats and the pipeline of an unsaved fleet setting make of sample lines. -->
<script lang="ts">
  import type * as Api from '#lib/api/types.ts';
  import { plural } from '#lib/format.ts';
  import { Card, ErrorMessage, Field, Notice, Status, Table } from '#lib/ui/index.ts';
  import { trial } from './trial.svelte';

  let { text }: { text: string } = $props();

  let lines = $state('');
  let source = $state('');
  const preview = trial<Api.FleetPreview>('/v1/fleet/preview', () => ({
    text,
    lines,
    source: source.trim() || undefined,
  }));

  function shown(value: unknown): string {
    if (value === undefined) return '–';
    return typeof value === 'string' ? value : JSON.stringify(value);
  }

  function fields({ parsed, event }: Api.FleetPreview['events'][number]) {
    const names = Object.keys({ ...parsed, ...event });
    return names.map((name) => ({ name, before: shown(parsed[name]), after: shown(event[name]) }));
  }
</script>

<Card title="Preview on sample lines">
  <form class="stack" onsubmit={preview.onsubmit}>
    <Field
      label="Sample lines"
      hint="Neither they nor the text above are stored."
      bind:value={lines}
      multiline
      mono
      required
    />
    <Field
      label="Source"
      hint="A name below “sources”. Leave it empty for the top-level pipeline."
      bind:value={source}
    />
    <div><button class="button" aria-disabled={preview.send.busy}>Preview</button></div>
  </form>
  <ErrorMessage error={preview.send.error} />
  {#if preview.result}
    {const { nodes, events, rejected, more } = $derived(preview.result)}
    <Notice tone={nodes.length ? 'info' : 'warn'}>
      This setting applies to {nodes.join(', ') || 'no node'}. What a node's own file or another setting overrides is
      not shown.
    </Notice>
    {#each rejected as { line, reason }, index (index)}<Status tone="bad">
        Line {line} is rejected: {reason}
      </Status>{/each}
    {#each events as event, index (index)}
      <h3>Line {event.line} <span class="badge">{event.format}</span></h3>
      {#if event.dropped_by}
        <Status tone="warn">Dropped by the stage {event.dropped_by}</Status>
      {:else}
        <Table label="Fields of line {event.line}" columns={['Field', 'Parsed', 'Stored']} rows={fields(event)}>
          {#snippet row({ name, before, after })}
            <th scope="row">{name}</th>
            <td class="mono">{before}</td>
            <td class="mono">
              {#if before === after}{after}{:else}<strong>{after}</strong>{/if}
            </td>
          {/snippet}
        </Table>
      {/if}
    {/each}
    {#if more}<p class="note">Not shown: {plural(more, 'more event')}.</p>{/if}
  {/if}
</Card>

<style>
  td {
    overflow-wrap: anywhere;
  }
</style>
