<!-- For a time range without spans: leads to the newest ones, or says how spans get here. -->
<script lang="ts">
  import { page } from '$app/state';
  import { absoluteUrl } from '#lib/api/index.ts';
  import { resource } from '#lib/api/resource.svelte.ts';
  import { href, routePath } from '#lib/nav.ts';
  import { absoluteRange } from '#lib/search/url.ts';
  import { session } from '#lib/session.svelte.ts';
  import { CodeBlock, Empty, Loaded, Time } from '#lib/ui/index.ts';
  import { searchTraces } from './api';

  const MINUTE = 60_000;

  const newest = resource((signal) => searchTraces('{}', undefined, 1, signal));

  function hourUntil(time: string): string {
    const to = (Math.ceil(Date.parse(time) / MINUTE) + 1) * MINUTE;
    return href(routePath(page.url) + page.url.search, { ...absoluteRange(Math.max(0, to - 60 * MINUTE), to) });
  }

  const endpoint = absoluteUrl('/v1/traces');
  const variables = $derived([
    'OTEL_SERVICE_NAME=checkout',
    'OTEL_EXPORTER_OTLP_TRACES_PROTOCOL=http/protobuf',
    `OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=${endpoint}`,
    ...(session.open ? [] : ['OTEL_EXPORTER_OTLP_TRACES_HEADERS=Authorization=Bearer%20$VIGIL_TOKEN']),
  ]);
  const exporter = $derived([
    'exporters:',
    '  otlp_http/vigil:',
    `    traces_endpoint: ${endpoint}`,
    ...(session.open ? [] : ['    headers: {Authorization: "Bearer ${env:VIGIL_TOKEN}"}']),
  ]);
</script>

<Loaded resource={newest}>
  {#snippet children({ traces: [trace] })}
    {#if trace}
      <Empty title="No traces in this time range">
        The newest trace began at <Time value={trace.start} zoned />.
        <a class="button" href={hourUntil(trace.start)}>Show that hour</a>
      </Empty>
    {:else}
      <Empty title="No traces yet">Send spans with OpenTelemetry to any node, and every node shows them.</Empty>
      <div class="stack">
        <h2>From an SDK, with environment variables</h2>
        <CodeBlock code={variables.join('\n')} label="the OpenTelemetry variables" />
        <h2>From a Collector, as an exporter of its traces pipeline</h2>
        <CodeBlock code={exporter.join('\n')} label="the exporter settings" />
        {#if !session.open}<p class="note">Senders need an API token with the role writer.</p>{/if}
      </div>
    {/if}
  {/snippet}
</Loaded>

<style>
  .stack {
    max-width: 720px;
    margin-inline: auto;
    padding: 0 var(--s4) var(--s6);
  }
</style>
