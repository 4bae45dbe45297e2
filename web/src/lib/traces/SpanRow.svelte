<!-- One row of the waterfall: a span or a group of equal ones, and its bar with marks for events and log lines. -->
<script lang="ts">
  import { formatNumber, plural } from '#lib/format.ts';
  import { truncate } from '#lib/search/row.ts';
  import { Icon, Text } from '#lib/ui/index.ts';
  import { percentOf } from './axis';
  import { formatNanos } from './format';
  import type { LogLine } from './logs';
  import { isRepeat, spansOf, totalDuration } from './repeats';
  import { clockSkew } from './skew';
  import { hasFailed, type SpanNode } from './tree';
  import type { WaterfallState } from './state.svelte';

  interface Props {
    id: string;
    node: SpanNode;
    view: WaterfallState;
    lines: LogLine[];
    top: number;
    /** The width of a level in pixels, and how many fit. Deeper spans show their level as a number. */
    indent: { step: number; levels: number };
    isMatch: boolean;
    /** The service of the row above. It is named only where it changes. */
    serviceAbove?: string;
  }
  let { id, node, view, lines, top, indent, isMatch, serviceAbove }: Props = $props();

  const { span } = $derived(node);
  const name = $derived(truncate(span.name, 200));
  const members = $derived(spansOf(node));
  const duration = $derived(formatNanos(totalDuration(members)));
  // The members of a repeat that have failed or are skewed have rows of their own.
  const isFailed = $derived(!isRepeat(node) && hasFailed(node));
  const isSkewed = $derived(!isRepeat(node) && clockSkew(node) !== 0);
  const isExpanded = $derived(view.isExpanded(node));
  const isCollapsed = $derived(view.collapsed.has(node.key));
  const hidesError = $derived(isCollapsed && node.hasErrorBelow);
  const left = $derived(Math.max(0, percentOf(node.start, view.zoom)));
  const right = $derived(Math.min(100, percentOf(node.end, view.zoom)));
  /** One path for all members of a repeat, of which there may be thousands. */
  const segments = $derived.by(() => {
    const place = (nanos: number) => Math.max(-1, Math.min(101, percentOf(nanos, view.zoom))).toFixed(1);
    return [...new Set(members.map(({ start, end }) => `M${place(start)} 0H${place(end)}h0.1V1H${place(start)}z`))];
  });
  /** Rounded, so that thousands of lines make no more marks than can be told apart. */
  const marks = $derived.by(() => {
    const events = members.flatMap((member) => member.span.events);
    const offsets = [...events.map(({ offset_ns }) => offset_ns), ...lines.map(({ offset }) => offset)];
    const places = offsets.map((offset) => Math.round(4 * percentOf(offset, view.zoom)) / 4);
    return new Set(places.filter((place) => place >= left - 0.25 && place <= right + 0.25));
  });
  const label = $derived(
    [
      `${span.service}: ${name}`,
      isRepeat(node) && plural(members.length, 'equal span'),
      `${duration}${isRepeat(node) ? ' in total' : ''} from ${formatNanos(node.start)}`,
      isFailed && 'error',
      isSkewed && 'clock skew',
      hidesError && 'error within',
      span.parent_missing && 'parent missing',
      lines.length > 0 && plural(lines.length, 'log line'),
    ]
      .filter(Boolean)
      .join(', '),
  );

  function onclick({ target }: MouseEvent) {
    const isToggle = node.descendants > 0 && target instanceof Element && target.closest('[data-toggle]');
    if (isToggle) view.toggleChildren(node);
    else view.toggleDetails(node);
  }
</script>

<!-- svelte-ignore a11y_click_events_have_key_events, a11y_interactive_supports_focus (the tree has the focus and the keys) -->
<div
  {id}
  class={['span', { active: node === view.active }]}
  role="treeitem"
  aria-level={span.depth + 1}
  aria-posinset={node.position}
  aria-setsize={node.parent?.children.length ?? view.rootCount}
  aria-expanded={isExpanded}
  aria-selected={node === view.open}
  style:top="{top}px"
  style:--service={view.colorOf(span.service)}
  {onclick}
>
  <span class="sr-only">{label}</span>
  <div class="name" title={label} aria-hidden="true">
    <span
      class="guides"
      style:width="{Math.min(span.depth, indent.levels) * indent.step}px"
      style:--step="{indent.step}px"
    ></span>
    <span class="toggle" data-toggle>
      {#if isExpanded !== undefined}<Icon name={isExpanded ? 'down' : 'right'} />{/if}
    </span>
    {#if span.depth > indent.levels}<span class="muted level">{span.depth + 1}</span>{/if}
    <span class="swatch"></span>
    {#if isFailed}<span class="error"><Icon name="error" /></span>{/if}
    <span class={['text', { match: isMatch }]}>
      {#if span.service !== serviceAbove || span.service !== node.parent?.span.service}<strong>
          <Text text={truncate(span.service, 80)} />
        </strong>{/if}
      <Text text={name} />
    </span>
    {#if isRepeat(node)}<span class="badge">× {formatNumber(members.length)}</span>{/if}
    {#if isSkewed}<span class="badge doubt">clock skew</span>{/if}
    {#if span.parent_missing}<span class="badge doubt">parent missing</span>{/if}
    {#if isCollapsed}
      <span class={['badge', { error: hidesError }]}>
        +{formatNumber(node.descendants)}{hidesError ? ', error' : ''}
      </span>
    {/if}
    {#if lines.length > 0}
      <span class={['lines', { error: lines.some(({ isError }) => isError) }]}>
        <Icon name="lines" />{lines.length}
      </span>
    {/if}
  </div>
  <div class="num muted" aria-hidden="true">{duration}</div>
  <div class="track" data-track>
    {#if left <= right}
      {#if isRepeat(node)}
        <svg class="segments" viewBox="0 0 100 1" preserveAspectRatio="none" aria-hidden="true">
          <path d={segments.join('')} />
        </svg>
      {:else}
        <span class={['bar', { failed: isFailed }]} style:left="{left}%" style:width="{right - left}%"></span>
      {/if}
      {#each marks as place (place)}<span class="mark" style:left="{place}%"></span>{/each}
    {:else}
      <span class={['outside', { later: left > 100 }]}><Icon name={left > 100 ? 'right' : 'left'} /></span>
    {/if}
  </div>
</div>

<style>
  .span {
    position: absolute;
    inset-inline: 0;
    display: grid;
    grid-template-columns: var(--columns);
    align-items: center;
    gap: 0 var(--s3);
    height: var(--span-row);
    padding-inline: var(--s2) var(--gutter);
    font-size: var(--size-note);
    white-space: nowrap;
    cursor: pointer;
  }
  .span:hover,
  .active {
    background: var(--inset);
  }
  .active {
    outline: var(--active-outline, none);
    outline-offset: -2px;
    box-shadow: inset 3px 0 var(--accent);
  }
  .span[aria-selected='true'] {
    background: var(--selected);
  }
  .name {
    display: flex;
    align-items: center;
    height: 100%;
    overflow: hidden;
  }
  .name > * {
    flex: none;
  }
  .guides {
    height: 100%;
    background: linear-gradient(to left, var(--line) 1px, transparent 0) 0 0 / var(--step);
  }
  .toggle {
    display: grid;
    place-items: center;
    width: var(--row);
    height: 100%;
    color: var(--text-2);
  }
  .swatch {
    width: 3px;
    height: 14px;
    background: var(--service);
  }
  .swatch,
  .level,
  strong,
  .swatch + .error {
    margin-inline-end: 5px;
  }
  .name > .text {
    flex: 0 1 auto;
    margin-inline-end: var(--s2);
    overflow: hidden;
    text-overflow: ellipsis;
  }
  .match {
    border-radius: 2px;
    background: var(--match);
  }
  .doubt {
    box-shadow: inset 0 0 0 1px var(--warn-mark);
    color: var(--warn-text);
  }
  .lines {
    display: flex;
    align-items: center;
    gap: 2px;
    margin-inline-start: auto;
    color: var(--text-2);
  }
  .error {
    color: var(--bad-text);
    font-weight: var(--bold);
  }
  .track {
    position: relative;
    height: 100%;
  }
  .track > * {
    position: absolute;
    top: 50%;
    translate: 0 -50%;
  }
  .bar {
    min-width: 2px;
    height: 10px;
    border-radius: 2px;
    background: var(--service);
    forced-color-adjust: none;
  }
  .segments {
    width: 100%;
    height: 10px;
    fill: var(--service);
  }
  .failed {
    background: var(--bad-mark);
    outline: 1px solid var(--bad-mark);
    outline-offset: 1px;
  }
  .mark {
    width: 1px;
    height: 14px;
    background: var(--text);
  }
  .outside {
    color: var(--edge);
  }
  .later {
    right: 0;
  }
  @media (max-width: 699px) {
    .span {
      grid-template-rows: 1fr 18px;
    }
    .track {
      grid-column: 1 / -1;
    }
  }
</style>
