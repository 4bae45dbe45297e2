<!-- Saves one section as a fleet setting, and then shows whether the nodes run it. -->
<script lang="ts">
  import { FLEET_PAGE } from '#lib/fleet/fleet.ts';
  import RetentionDryRun from '#lib/fleet/RetentionDryRun.svelte';
  import RolloutResult from '#lib/fleet/RolloutResult.svelte';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import DocumentForm from './DocumentForm.svelte';
  import { pathOf, toYaml, type Draft, type Written } from './draft';

  let { task, ondone }: { task: 'source' | 'target' | 'retention'; ondone: () => void } = $props();

  interface Task {
    section: string;
    initial: Written;
    id?: string;
    nameOf?: (draft: Draft) => string;
  }

  const thisSite = { names: [session.node] };
  // A setting is named after its source or job, so that a second one of that name is refused and replaces nothing.
  const TASKS: Record<typeof task, Task> = {
    source: {
      section: 'sources',
      initial: { nodes: thisSite, sources: { '': { input: 'file', paths: null } } },
      nameOf: (draft) => `source ${draft.keys(pathOf('sources')).at(0) ?? ''}`,
    },
    target: {
      section: 'scrape',
      initial: {
        nodes: thisSite,
        scrape: { scrape_configs: [{ job_name: null, static_configs: [{ targets: null }] }] },
      },
      nameOf: (draft) => `scrape ${draft.text(pathOf('scrape', 'scrape_configs', 0, 'job_name'))}`,
    },
    retention: { section: 'retention', initial: { name: 'Retention', nodes: 'all', retention: {} }, id: 'retention' },
  };

  const { section, initial, id, nameOf } = $derived(TASKS[task]);
  let savedId = $state<string>();
  let stage = $state<'editing' | 'saved'>('editing');

  function onsaved(saved: string) {
    savedId = saved;
    stage = 'saved';
  }
</script>

{#if task === 'retention'}
  <p class="prose">
    A rule that deletes more takes effect only after a delay, usually an hour or two, so that you can undo a mistake. A
    rule in a node's own file overrides these.
  </p>
{/if}
{#if stage === 'saved' && savedId}
  <RolloutResult id={savedId} />
  <div class="row">
    <button type="button" class="button primary" onclick={ondone} {@attach (button) => button.focus()}>Done</button>
    <button type="button" class="button" onclick={() => (stage = 'editing')}>Edit again</button>
    <a class="link" href={href(FLEET_PAGE, { id: savedId })}>Open in fleet settings</a>
  </div>
{:else}
  <DocumentForm kind="fleet" id={savedId ?? id} {nameOf} initial={toYaml(initial)} only={[section, 'nodes']} {onsaved}>
    {#snippet below(text)}
      {#if task === 'retention' && id}<RetentionDryRun {id} {text} sites={[session.node]} />{/if}
    {/snippet}
  </DocumentForm>
{/if}
