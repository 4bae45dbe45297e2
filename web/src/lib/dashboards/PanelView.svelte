<!-- One panel: runs its queries and shows the result, its completeness and its controls. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import type { Envelope } from '#lib/search/query.ts';
  import { Text } from '#lib/ui/index.ts';
  import EventPanelView from './EventPanelView.svelte';
  import MetricPanelView from './MetricPanelView.svelte';
  import PanelFrame from './PanelFrame.svelte';
  import type { Panel } from './schema';
  import { expandText, type Context } from './variables';

  interface Props {
    panel: Panel;
    context: Context;
    /** Reports each answer, and its withdrawal when the query fails or the panel is removed. */
    onanswer?: (answer: Envelope | undefined) => void;
    /** Replaces the link to Search or Metrics while the dashboard is being edited. */
    controls?: Snippet;
  }
  let { panel, ...rest }: Props = $props();
</script>

{#if 'queries' in panel}
  <MetricPanelView {panel} {...rest} />
{:else if 'query' in panel}
  <EventPanelView {panel} {...rest} />
{:else}
  {const text = $derived(expandText(panel.text ?? '', rest.context))}
  <PanelFrame
    title={expandText(panel.title, rest.context)}
    description={expandText(panel.description ?? '', rest.context)}
    controls={rest.controls}
  >
    {#snippet content()}<p><Text {text} /></p>{/snippet}
  </PanelFrame>
{/if}

<style>
  p {
    padding: var(--s3) var(--s4);
    white-space: pre-wrap;
    overflow-wrap: anywhere;
  }
</style>
