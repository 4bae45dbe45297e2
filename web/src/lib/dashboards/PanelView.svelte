<!-- One panel: runs its queries and shows the result, its completeness and its controls. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import type { Envelope } from '$lib/search/query';
  import EventPanelView from './EventPanelView.svelte';
  import MetricPanelView from './MetricPanelView.svelte';
  import type { Panel } from './schema';
  import type { Context } from './variables';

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

{#if panel.class === 'metrics'}<MetricPanelView {panel} {...rest} />{:else}<EventPanelView {panel} {...rest} />{/if}
