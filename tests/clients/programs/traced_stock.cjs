// A service that exports its spans and logs as OTLP in JSON. It prints its own URL: traced_stock.cjs NODE_URL
const http = require('node:http');
const { SpanKind, SpanStatusCode, context, propagation } = require('@opentelemetry/api');
const { AsyncLocalStorageContextManager } = require('@opentelemetry/context-async-hooks');
const { W3CTraceContextPropagator } = require('@opentelemetry/core');
const { OTLPLogExporter } = require('@opentelemetry/exporter-logs-otlp-http');
const { OTLPTraceExporter } = require('@opentelemetry/exporter-trace-otlp-http');
const { resourceFromAttributes } = require('@opentelemetry/resources');
const { LoggerProvider, SimpleLogRecordProcessor } = require('@opentelemetry/sdk-logs');
const { SimpleSpanProcessor, TracerProvider } = require('@opentelemetry/sdk-trace');

const node = process.argv[2];
const resource = resourceFromAttributes({ 'service.name': 'stock' });
const spanExporter = new OTLPTraceExporter({ url: `${node}/v1/traces` });
const traces = new TracerProvider({ resource, spanProcessors: [new SimpleSpanProcessor({ exporter: spanExporter })] });
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
propagation.setGlobalPropagator(new W3CTraceContextPropagator());
const exporter = new OTLPLogExporter({ url: `${node}/v1/logs` });
const logs = new LoggerProvider({ resource, processors: [new SimpleLogRecordProcessor({ exporter })] });

const server = http.createServer((request, response) => {
  const caller = propagation.extract(context.active(), request.headers);
  traces.getTracer('stock').startActiveSpan('GET /stock', { kind: SpanKind.SERVER }, caller, (span) => {
    logs.getLogger('stock').emit({ severityText: 'ERROR', body: 'no kettle is left' });
    span.recordException(new RangeError('sold out'));
    span.setStatus({ code: SpanStatusCode.ERROR, message: 'sold out' });
    span.end();
    response.end();
  });
});
server.listen(0, '127.0.0.1', () => console.log(`http://127.0.0.1:${server.address().port}/stock`));
