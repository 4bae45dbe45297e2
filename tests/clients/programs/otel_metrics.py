"""Sends a counter and two histograms by OpenTelemetry's SDK: otel_metrics.py http|grpc HOST:PORT"""

import sys

from opentelemetry.sdk.metrics import MeterProvider
from opentelemetry.sdk.metrics.export import PeriodicExportingMetricReader
from opentelemetry.sdk.metrics.view import ExponentialBucketHistogramAggregation, View
from opentelemetry.sdk.resources import Resource

protocol, address = sys.argv[1], sys.argv[2]
if protocol == "http":
    from opentelemetry.exporter.otlp.proto.http.metric_exporter import OTLPMetricExporter

    exporter = OTLPMetricExporter(endpoint=f"http://{address}/v1/metrics")
else:
    from opentelemetry.exporter.otlp.proto.grpc.metric_exporter import OTLPMetricExporter

    exporter = OTLPMetricExporter(endpoint=f"http://{address}", insecure=True)

provider = MeterProvider(
    resource=Resource.create({"service.name": "checkout", "deployment.environment": "test"}),
    metric_readers=[PeriodicExportingMetricReader(exporter)],
    views=[View(instrument_name="order.size", aggregation=ExponentialBucketHistogramAggregation())],
)
meter = provider.get_meter("orders")
placed = meter.create_counter("orders.placed")
duration = meter.create_histogram("order.duration", unit="ms")
size = meter.create_histogram("order.size", unit="By")
for number in range(1, 101):
    placed.add(1, {"payment.method": "card"})
    duration.record(number)
    size.record(number)
provider.shutdown()
