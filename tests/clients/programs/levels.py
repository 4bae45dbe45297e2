"""Logs an error and a warning by syslog, as JSON and by OpenTelemetry's SDK: levels.py HOST:PORT SYSLOG_PORT FILE"""

import json
import logging
import logging.handlers
import sys

from opentelemetry.exporter.otlp.proto.http._log_exporter import OTLPLogExporter
from opentelemetry.sdk._logs import LoggerProvider, LoggingHandler
from opentelemetry.sdk._logs.export import SimpleLogRecordProcessor
from opentelemetry.sdk.resources import Resource


class JsonFormatter(logging.Formatter):
    def format(self, record):
        return json.dumps({**vars(record), "hostname": "python-json-1"})


address, syslog_port, path = sys.argv[1:]
syslog = logging.handlers.SysLogHandler(("127.0.0.1", int(syslog_port)))
syslog.setFormatter(logging.Formatter("%(asctime)s python-syslog-1 %(name)s: %(message)s", "%b %d %H:%M:%S"))
file = logging.FileHandler(path)
file.setFormatter(JsonFormatter())
provider = LoggerProvider(resource=Resource.create({"service.name": "otel", "host.name": "otel-1"}))
provider.add_log_record_processor(SimpleLogRecordProcessor(OTLPLogExporter(endpoint=f"http://{address}/v1/logs")))

handlers = {"python-syslog": syslog, "python-json": file, "orders": LoggingHandler(logger_provider=provider)}
for name, handler in handlers.items():
    logger = logging.getLogger(name)
    logger.addHandler(handler)
    logger.error("disk broken")
    logger.warning("disk slow")
provider.shutdown()
