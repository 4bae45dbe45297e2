<!-- A panel with a VQL query. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { resource } from '$lib/api/resource.svelte';
  import { href } from '$lib/nav';
  import { runQuery, type Envelope } from '$lib/search/query';
  import { panelTypes } from './panel-types';
  import PanelCard from './PanelCard.svelte';
  import PanelResult from './PanelResult.svelte';
  import type { EventPanel } from './schema';
  import { scopeOf, type Context } from './variables';
  import { delayRefresh } from './view.svelte';

  interface Props {
    panel: EventPanel;
    context: Context;
    onanswer?: (answer: Envelope | undefined) => void;
    controls?: Snippet;
  }
  let { panel, context, onanswer, controls }: Props = $props();

  // The old result stays visible during a refresh, so it is drawn with the panel and range that it was fetched for.
  const result = resource(async (signal) => {
    const asked = { panel, context };
    const query = { ...scopeOf(panel, context), limit: panelTypes[panel.type].limit };
    return { ...asked, answer: await delayRefresh(runQuery(query, signal)) };
  });

  $effect(() => {
    onanswer?.(result.error ? undefined : result.data?.answer);
    return () => onanswer?.(undefined);
  });
</script>

<PanelCard
  title={panel.title}
  {result}
  isComplete={({ answer }) => answer.complete}
  isChart={['line', 'column', 'bar'].includes(panel.type)}
  link={{ label: 'Open in Search', icon: 'search', href: href('/search', scopeOf(panel, context)) }}
  {controls}
>
  {#snippet children(current, asTable)}<PanelResult {...current} {asTable} />{/snippet}
</PanelCard>
