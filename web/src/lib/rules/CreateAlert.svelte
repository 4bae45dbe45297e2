<!-- The link from a chart to the form for an alert on its query. It imports little, since Search loads it at once. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { Icon } from '#lib/ui/index.ts';

  interface Props {
    language: 'vql' | 'promql' | 'logql' | 'traceql';
    /** With a dashboard's own variables filled in. Of several queries, the form lets the user choose one. */
    query: string | string[];
    /** Of the chart. */
    title?: string;
    unit?: string;
    /** Shows only the icon, for the header of a panel. */
    compact?: boolean;
  }
  let { language, query, title, unit, compact = false }: Props = $props();

  const params = $derived({ q: query, language: language === 'vql' ? null : language, chart: title, unit });
  const label = $derived(title ? `Create alert: ${title}` : 'Create alert');
</script>

{#if session.can('operateAll')}
  <a class="button ghost" href={href('/rules/new', params)} aria-label={label} title="Create alert">
    <Icon name="bell" />{#if !compact}Create alert{/if}
  </a>
{/if}
