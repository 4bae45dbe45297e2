<!-- Everything about one span: timing, status, log lines, events, attributes and links. -->
<script lang="ts">
  import { hostPath, servicePath } from '#lib/entities/paths.ts';
  import { href, type Params } from '#lib/nav.ts';
  import LongText from '#lib/search/LongText.svelte';
  import { truncate } from '#lib/search/row.ts';
  import { copyLink, hourAround } from '#lib/search/url.ts';
  import { Icon, Status, Text } from '#lib/ui/index.ts';
  import Attributes from './Attributes.svelte';
  import { searchNear } from './filter';
  import { formatNanos } from './format';
  import { shortId, traceHref } from './id';
  import LogLines from './LogLines.svelte';
  import type { LogLine } from './logs';
  import { clockSkew, describeSkew, hostOf } from './skew';
  import { hasFailed, selfTime, type SpanNode } from './tree';

  interface Props {
    node: SpanNode;
    lines: LogLine[];
    logSearch: Params;
    onzoom: () => void;
    onclose: () => void;
  }
  let { node, lines, logSearch, onzoom, onclose }: Props = $props();

  const { span } = $derived(node);
  const host = $derived(hostOf(span));
  const skew = $derived(clockSkew(node));
  const facts = $derived(
    Object.entries({
      Start: `+${formatNanos(node.start, 4)}`,
      Duration: formatNanos(span.duration_ns, 4),
      'Self time': node.descendants > 0 ? formatNanos(selfTime(node), 4) : '',
      Kind: span.kind === 'unspecified' ? '' : span.kind,
      Status: span.status === 'ok' ? span.status : '',
      Library: [span.scope.name, span.scope.version].join(' ').trim(),
      'Span ID': span.span_id,
    }).filter(([, value]) => value),
  );
</script>

{#snippet group(title: string, attributes: Record<string, unknown>, scope?: 'span' | 'resource')}
  {#if Object.keys(attributes).length > 0}
    <div>
      <h3>{title}</h3>
      <Attributes {attributes} search={scope && { scope, time: span.start }} />
    </div>
  {/if}
{/snippet}

{#snippet place(title: string, name: string, path: string)}
  <div>
    <dt>{title}</dt>
    <dd><a href={href(path, { ...hourAround(Date.parse(span.start)) })}><Text text={name} /></a></dd>
  </div>
{/snippet}

<section class="stack" aria-label="Span details">
  <div>
    <div class="row">
      <h2><Text text={truncate(span.name, 1000) || 'Span without a name'} /></h2>
      <button class="button ghost" type="button" onclick={onzoom}><Icon name="zoom-in" />Zoom to span</button>
      <a class="button ghost" href={searchNear(span.start, { service: span.service, operation: span.name })}>
        <Icon name="search" />Similar traces
      </a>
      <button class="button ghost" type="button" onclick={() => copyLink({})}><Icon name="link" />Copy link</button>
      <button class="button ghost" type="button" title="Close" aria-label="Close span details" onclick={onclose}>
        <Icon name="close" />
      </button>
    </div>
    <dl data-dense>
      {#if span.service}{@render place('Service', span.service, servicePath(span.service))}{/if}
      {#if host}{@render place('Host', host, hostPath(host))}{/if}
      {#each facts as [name, value] (name)}
        <div>
          <dt>{name}</dt>
          <dd><Text text={value} /></dd>
        </div>
      {/each}
    </dl>
  </div>
  {#if hasFailed(node) || span.status_message}
    <div class="row">
      {#if hasFailed(node)}<Status tone="bad">Error</Status>{/if}
      <LongText value={span.status_message ?? ''} lines={6} />
    </div>
  {/if}
  {#if skew !== 0}<Status tone="warn">{describeSkew(skew)}</Status>{/if}
  {#if span.parent_missing}
    <Status tone="warn">Its parent, span {span.parent_span_id}, is missing.</Status>
  {/if}
  {#if lines.length > 0}
    <div>
      <h3>Log lines</h3>
      <LogLines {lines} search={logSearch} />
    </div>
  {/if}
  {#if span.events.length > 0}
    <div>
      <h3>Events</h3>
      <ol>
        {#each span.events as event (event)}
          <li>
            <Text text={truncate(event.name, 1000) || 'Event'} />
            <span class="note">at {formatNanos(event.offset_ns, 4)}</span>
            <Attributes attributes={event.attributes} />
          </li>
        {/each}
      </ol>
    </div>
  {/if}
  <div class="cards">
    {@render group('Attributes', span.attributes, 'span')}
    {@render group('Resource', span.resource, 'resource')}
    {@render group('Library', span.scope.attributes)}
  </div>
  {#if span.links.length > 0}
    <div>
      <h3>Links</h3>
      <ul>
        {#each span.links as link (link)}
          <li>
            <a class="link" href={traceHref({ traceId: link.trace_id, spanId: link.span_id })}>
              Span {link.span_id} of trace {shortId(link.trace_id)}
            </a>
            <Attributes attributes={link.attributes} />
          </li>
        {/each}
      </ul>
    </div>
  {/if}
</section>

<style>
  section {
    padding: 0 var(--gutter) var(--s3) var(--s6);
    border-block: 1px solid var(--line);
    background: var(--ground);
    box-shadow: inset 3px 0 var(--accent);
    overflow-wrap: anywhere;
  }
  h2 {
    margin-inline-end: auto;
    padding-block: var(--s2);
  }
  dl {
    display: flex;
    flex-wrap: wrap;
    gap: 0 var(--s6);
  }
  dl div {
    display: flex;
    align-items: center;
    gap: 6px;
  }
  dd a {
    display: block;
    min-width: var(--row);
    min-height: var(--row);
    align-content: center;
  }
  dt {
    flex: none;
    color: var(--text-2);
  }
  li {
    margin-top: var(--s1);
    padding-inline-start: var(--s3);
    border-inline-start: 2px solid var(--line);
  }
</style>
