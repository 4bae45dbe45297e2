<!-- The service and the host of an event, as links to their pages around the time of the event. -->
<script lang="ts">
  import { href } from '#lib/nav.ts';
  import { cellOf } from '#lib/search/common.ts';
  import { text, truncate, type Row } from '#lib/search/row.ts';
  import { HALF_HOUR_MS, hourAround } from '#lib/search/url.ts';
  import { Text } from '#lib/ui/index.ts';
  import { entityPath, type EntityKind } from './paths';

  interface Props {
    row: Row;
    kinds?: EntityKind[];
    terms?: RegExp;
    tabbable?: boolean;
  }
  let { row, kinds = ['service', 'host'], terms, tabbable = true }: Props = $props();

  const time = $derived(Date.parse(text(row._time)));
  // The pages show the last hour by default.
  const range = $derived(Math.abs(Date.now() - time) > HALF_HOUR_MS ? hourAround(time) : {});
</script>

{#each kinds.filter((kind) => cellOf(row, kind).text) as kind, index (kind)}
  {const name = $derived(cellOf(row, kind).text)}
  {index ? ' on ' : ''}<a
    class="origin-link"
    href={href(entityPath(kind, name), range)}
    tabindex={tabbable ? undefined : -1}
    data-dense
  >
    <Text text={truncate(name, 300)} {terms} />
  </a>
{/each}

<style>
  a {
    display: inline-block;
    min-width: var(--row);
    max-width: 100%;
    overflow: clip;
    color: inherit;
    line-height: var(--row);
    outline-offset: -2px;
    text-decoration: underline dotted var(--edge);
    text-overflow: ellipsis;
  }
  a:hover {
    text-decoration: underline;
  }
</style>
