"""Calls the stock service within a trace, exports by gRPC, and prints the trace's id: traced_shop.py HOST:PORT URL"""

import logging
import sys
import urllib.request

from opentelemetry.exporter.otlp.proto.grpc._log_exporter import OTLPLogExporter
from opentelemetry.exporter.otlp.proto.grpc.trace_exporter import OTLPSpanExporter
from opentelemetry.propagate import inject
from opentelemetry.sdk._logs import LoggerProvider, LoggingHandler
from opentelemetry.sdk._logs.export import BatchLogRecordProcessor
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import BatchSpanProcessor
from opentelemetry.trace import SpanKind

node, stock = sys.argv[1:]
resource = Resource.create({"service.name": "shop"})
traces = TracerProvider(resource=resource)
traces.add_span_processor(BatchSpanProcessor(OTLPSpanExporter(endpoint=node, insecure=True)))
logs = LoggerProvider(resource=resource)
logs.add_log_record_processor(BatchLogRecordProcessor(OTLPLogExporter(endpoint=node, insecure=True)))
logger = logging.getLogger("shop")
logger.addHandler(LoggingHandler(logger_provider=logs))

tracer = traces.get_tracer("shop")
with tracer.start_as_current_span("POST /order", kind=SpanKind.SERVER) as root:
    logger.warning("ordering a kettle")
    with tracer.start_as_current_span("GET", kind=SpanKind.CLIENT):
        headers = {}
        inject(headers)
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(urllib.request.Request(stock, headers=headers)).read()
traces.shutdown()
logs.shutdown()
print(f"{root.get_span_context().trace_id:032x}")
