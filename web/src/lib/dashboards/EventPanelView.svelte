<!-- A panel with a VQL query. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { href, navigate, type Params } from '#lib/nav.ts';
  import type { Envelope } from '#lib/search/query.ts';
  import { getBoard } from './board';
  import { loadResult } from './load';
  import PanelCard from './PanelCard.svelte';
  import PanelResult from './PanelResult.svelte';
  import type { EventPanel } from './schema';
  import { expandText, scopeOf, type Context } from './variables';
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
    const asked = { ...panel, title: expandText(panel.title, context) };
    return { panel: asked, result: await delayRefresh(loadResult(scopeOf(asked, context), asked, signal)) };
  });

  const isWall = getBoard()?.isWall;
  const search = $derived({
    ...scopeOf(panel, context),
    chart: panel.type === 'logs' ? null : panel.type,
    unit: panel.unit,
  });
  const onfilter = $derived(
    controls || isWall ? undefined : (params: Params) => navigate('/search', { ...search, ...params }),
  );

  $effect(() => {
    onanswer?.(result.error ? undefined : result.data?.result.answer);
    return () => onanswer?.(undefined);
  });
</script>

<PanelCard
  title={expandText(panel.title, context)}
  description={expandText(panel.description ?? '', context)}
  alert={panel.class === 'logs' ? { language: 'vql', query: search.q } : undefined}
  {result}
  isComplete={({ result }) => result.answer.complete}
  isChart={['line', 'column', 'bar'].includes(panel.type)}
  link={{ label: 'Open in Search', icon: 'search', href: href('/search', search) }}
  {controls}
>
  {#snippet children(current, asTable, room)}<PanelResult {...current} {asTable} {room} {onfilter} />{/snippet}
</PanelCard>
