<!-- What an answer about spans lacks: nodes that this one has not heard from, and the node's other warnings. -->
<script lang="ts">
  import { formatZoned } from '#lib/format.ts';
  import Warnings from '#lib/metrics/Warnings.svelte';
  import { missingSince, type MissingSite } from '#lib/search/query.ts';

  let { answer }: { answer: { missing: MissingSite[]; warnings: string[] } } = $props();

  function describe(site: MissingSite): string {
    if (site.kind === 'archived') return 'Spans in the archive are not included.';
    if (site.kind === 'deleted') return 'Spans that have expired on this node are not included.';
    if (site.kind === 'no_holder')
      return `Spans from ${site.node} are missing: ${site.reason.replace(/^no_holder: /, '')}`;
    if (site.kind === 'lost') return `Spans from ${site.node} are lost: ${site.reason.replace(/^lost: /, '')}`;
    const since = missingSince(site);
    return `Spans from ${site.node} may be missing${since ? ` since ${formatZoned(since)}` : ''} (${site.reason})`;
  }
</script>

<Warnings warnings={[...answer.missing.map(describe), ...answer.warnings]} />
