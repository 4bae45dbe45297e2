<!-- The service map. Pointing at a service, or choosing it, brings out its calls. The tables have the same in words. -->
<script lang="ts">
  import { plural } from '#lib/format.ts';
  import { Text } from '#lib/ui/index.ts';
  import type { Edge, Requests, ServiceMap } from './api';
  import { formatNanos, formatShare } from './format';
  import { BOX_HEIGHT, layOutMap } from './map-layout';

  interface Props {
    map: ServiceMap;
    chosen: string;
    formatRate: (calls: number) => string;
    onchoose: (service: string) => void;
  }
  let { map, chosen, formatRate, onchoose }: Props = $props();

  const DRAWN_MAX = 100;
  const PADDING = 16;
  const id = $props.id();

  let width = $state(0);
  let pointed = $state('');

  const touches = ({ client, server }: Edge, name: string) => client === name || server === name;
  const neighboursOf = (name: string) =>
    new Set([
      name,
      ...map.edges.filter((edge) => touches(edge, name)).flatMap(({ client, server }) => [client, server]),
    ]);

  const services = $derived(new Map(map.services.map((service) => [service.service, service])));
  const incoming = $derived(Map.groupBy(map.edges, ({ server }) => server));
  const received = (name: string, field: 'calls' | 'errors') =>
    (incoming.get(name) ?? []).reduce((sum, edge) => sum + edge[field], 0);
  /** A database sends no spans, so its numbers are those of the calls to it. */
  function totalOf(name: string, field: 'calls' | 'errors'): number {
    return services.get(name)?.[field] ?? received(name, field);
  }

  const names = $derived([
    ...new Set([...services.keys(), ...map.edges.flatMap(({ client, server }) => [client, server])]),
  ]);
  const drawn = $derived.by(() => {
    if (names.length <= DRAWN_MAX) return names;
    const near = neighboursOf(chosen);
    const rank = (name: string) => Number(name === chosen) + Number(near.has(name));
    return names.toSorted((a, b) => rank(b) - rank(a) || totalOf(b, 'calls') - totalOf(a, 'calls')).slice(0, DRAWN_MAX);
  });
  const fromOutside = (name: string) => totalOf(name, 'calls') - received(name, 'calls');
  const entrance = $derived(drawn.toSorted((a, b) => fromOutside(b) - fromOutside(a))[0]);
  const widthOf = (name: string) => Math.round(Math.max(152, Math.min(240, 20 + 7.3 * name.length)));
  const layout = $derived(layOutMap(drawn, map.edges, widthOf, width - 2 * PADDING, entrance));

  const focus = $derived([pointed, chosen].find((name) => drawn.includes(name)) ?? '');
  const near = $derived(neighboursOf(focus));
  const busiest = $derived(map.edges.reduce((most, { calls }) => Math.max(most, calls), 1));

  /** Later ones are drawn on top. */
  const TONES = ['faint', 'plain', 'near', 'failed'];
  function toneOf(edge: Edge): string {
    if (focus && !touches(edge, focus)) return 'faint';
    if (edge.errors > 0) return 'failed';
    return focus ? 'near' : 'plain';
  }

  const describe = ({ calls, errors, p95_ns }: Requests) =>
    `${formatRate(calls)}, ${plural(errors, 'error')}, p95 ${formatNanos(p95_ns)}`;
</script>

<div class="scroll" role="group" aria-label="Service map" style:padding="{PADDING}px" bind:clientWidth={width}>
  <div class="map" style:width="{layout.width}px">
    <svg width={layout.width} height={layout.height} aria-hidden="true">
      {#each TONES as tone (tone)}
        <g data-tone={tone}>
          <marker
            id="{id}-{tone}"
            markerUnits="userSpaceOnUse"
            markerWidth="9"
            markerHeight="10"
            refX="7"
            refY="5"
            orient="auto"
          >
            <path d="M0 0l9 5-9 5z" />
          </marker>
          {#each layout.arrows.filter(({ call }) => toneOf(call) === tone) as { call, path, isBackward } (call)}
            <path
              class={['arrow', { backward: isBackward }]}
              d={path}
              stroke-width={1 + 2 * Math.sqrt(call.calls / busiest)}
              marker-end="url(#{id}-{tone})"
            >
              <title>{call.client} → {call.server}: {describe(call)}</title>
            </path>
          {/each}
        </g>
      {/each}
    </svg>
    {#each layout.boxes as { name, x, y, width } (name)}
      {const service = $derived(services.get(name))}
      {const calls = $derived(totalOf(name, 'calls'))}
      {const errors = $derived(totalOf(name, 'errors'))}
      <button
        type="button"
        class={{ failed: errors > 0, external: !service, distant: focus && !near.has(name) }}
        title={service ? `${name}: ${describe(service)}` : `${name} sends no spans`}
        aria-pressed={name === chosen}
        style:left="{x}px"
        style:top="{y}px"
        style:width="{width}px"
        style:height="{BOX_HEIGHT}px"
        onclick={() => onchoose(name === chosen ? '' : name)}
        onpointerenter={() => (pointed = name)}
        onpointerleave={() => (pointed = '')}
      >
        <strong><Text text={name} /></strong>
        <span class="muted">
          {formatRate(calls)}
          {#if errors > 0}· <span class="errors">{formatShare(errors, calls)} fail</span>
          {:else if service}· {formatNanos(service.p95_ns)}{/if}
        </span>
      </button>
    {/each}
  </div>
</div>
<div class="note legend">
  {#if map.edges.length === 0}
    No service calls another in this time range. Calls appear when services pass on the <code>traceparent</code> header.
  {:else}
    A box shows the request rate, and p95 or the share of errors. Thicker arrows carry more calls, red ones have errors,
    and dashed ones close a cycle.
  {/if}
  {#if drawn.length < names.length}
    <strong>
      The {DRAWN_MAX} busiest of {plural(names.length, 'service')} are drawn. Choose another in the table to add it.
    </strong>
  {/if}
</div>

<style>
  .scroll {
    overflow-x: auto;
  }
  .map {
    position: relative;
    margin-inline: auto;
  }
  svg {
    display: block;
    overflow: visible;
    color: var(--edge);
  }
  marker {
    fill: currentColor;
  }
  .arrow {
    fill: none;
    stroke: currentColor;
  }
  .backward {
    stroke-dasharray: 5 4;
  }
  [data-tone='faint'] {
    color: var(--line);
  }
  [data-tone='near'] {
    color: var(--accent);
  }
  [data-tone='failed'] {
    color: var(--bad-mark);
  }
  button {
    position: absolute;
    padding: 0 var(--s2);
    border: 1px solid var(--edge);
    border-radius: var(--round);
    background: var(--inset);
    font-size: var(--size-note);
    line-height: 1.4;
    text-align: start;
    cursor: pointer;
  }
  button > * {
    display: block;
    overflow: hidden;
    text-overflow: ellipsis;
    white-space: nowrap;
  }
  .external {
    border-radius: 22px;
    background: var(--surface);
    text-align: center;
  }
  .failed {
    border-color: var(--bad-mark);
    background: var(--bad-soft);
  }
  .errors {
    color: var(--bad-text);
  }
  .distant {
    border-color: var(--line);
    background: var(--surface);
  }
  .distant strong {
    color: var(--text-2);
    font-weight: 400;
  }
  button[aria-pressed='true'] {
    border-color: var(--accent);
    background: var(--selected);
    box-shadow: 0 0 0 1px var(--accent);
  }
  .legend {
    padding: var(--s2) var(--s4);
    border-top: 1px solid var(--line);
  }
</style>
