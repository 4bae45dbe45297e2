<!-- Shows what a node would delete under the retention rules of an unsaved fleet setting. -->
<script lang="ts">
  import { api } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import type * as Api from '#lib/api/types.ts';
  import { formatBytes, plural } from '#lib/format.ts';
  import { debounced } from '#lib/incidents/debounced.svelte.ts';
  import RetentionTable from '#lib/sites/RetentionTable.svelte';
  import { readable } from '#lib/sites/text.ts';
  import { Card, ErrorMessage, Field, Notice } from '#lib/ui/index.ts';
  import { trial } from './trial.svelte';

  let { id, text, sites }: { id: string; text: string; sites: string[] } = $props();

  // Only the sites that the text selects are offered, because any other would reassure falsely.
  const typed = debounced(() => text);
  const group = resource((signal) =>
    api.post<Api.FleetPreview>('/v1/fleet/preview', { text: typed.value, lines: '' }, { signal }),
  );
  // The preview also fails for a valid text that names files which this node lacks.
  const offered = $derived(group.error ? sites : (group.data?.nodes ?? []));
  const options = $derived(offered.map((name) => ({ value: name, label: name })));
  let chosen = $state<string>();
  const node = $derived(offered.find((name) => name === chosen) ?? offered.at(0));
  const dryRun = trial<Api.Retention>('/v1/fleet/retention', () => ({ text, id, node }));

  const describeDue = (rule: Api.ClassRetention) =>
    `${plural(rule.next.records, 'event')} of ${rule.class} (${formatBytes(rule.next.bytes)})`;
</script>

<Card title="Dry run of retention">
  {#if group.error}<p class="note">The nodes of this text are not known, so all are offered.</p>
  {:else if group.data?.nodes.length === 0}<p class="note">This text selects no node.</p>{/if}
  <form class="stack" onsubmit={dryRun.onsubmit}>
    <Field
      label="Node"
      hint="It counts its events under the text above, and deletes none."
      {options}
      required
      bind:value={() => node, (name) => (chosen = name)}
    />
    <div><button class="button" aria-disabled={dryRun.send.busy}>Dry run</button></div>
  </form>
  <ErrorMessage error={dryRun.send.error} />
  {#if dryRun.result}
    {const { classes, problem } = $derived(dryRun.result)}
    {const due = $derived(classes.filter((rule) => rule.next.records > 0))}
    <Notice tone={due.length ? 'warn' : 'info'}>
      {node} would delete {due.map(describeDue).join(', ') || 'nothing'} now.
    </Notice>
    {#if problem}<Notice tone="warn">{readable(problem)}</Notice>{/if}
    <RetentionTable {classes} />
  {/if}
</Card>
