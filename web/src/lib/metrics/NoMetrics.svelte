<!-- Says how metrics get here. -->
<script lang="ts">
  import { absoluteUrl } from '#lib/api/index.ts';
  import { href } from '#lib/nav.ts';
  import { session } from '#lib/session.svelte.ts';
  import { CodeBlock, Empty } from '#lib/ui/index.ts';

  let { title = 'No metrics in this time range' }: { title?: string } = $props();

  const authorization = $derived(
    session.open ? '' : '\n    authorization: {credentials_file: /etc/prometheus/vigil.token}',
  );
  const remoteWrite = $derived(`remote_write:\n  - url: ${absoluteUrl('/api/v1/write')}${authorization}`);
  const otlp = `OTEL_EXPORTER_OTLP_METRICS_ENDPOINT=${absoluteUrl('/v1/metrics')}`;
</script>

<Empty {title}>Choose a longer one, or send metrics in one of these ways.</Empty>
<div class="stack">
  <h2>Let this node collect them</h2>
  <p class="prose">
    {#if session.can('admin')}
      <a href={href('/settings')}>Add a source</a> for the metrics of its own Linux machine, or
      <a href={href('/explore/targets')}>add a target</a> to scrape an exporter.
    {:else}
      An administrator can have it measure its own Linux machine, or scrape an exporter.
    {/if}
  </p>
  <h2>Forward from Prometheus, in prometheus.yml</h2>
  <CodeBlock code={remoteWrite} label="the remote write settings" />
  <h2>Send from an OpenTelemetry SDK, over HTTP</h2>
  <CodeBlock code={otlp} label="the OpenTelemetry variable" />
  {#if !session.open}<p class="note">Senders need an API token with the role writer.</p>{/if}
</div>

<style>
  .stack {
    max-width: 720px;
    margin-inline: auto;
    padding: 0 var(--s4) var(--s6);
  }
</style>
