"""A web application that asks PostgreSQL for each page, and reports through OpenTelemetry."""

import logging
import subprocess
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs, urlsplit

from opentelemetry import metrics, trace
from opentelemetry.instrumentation.auto_instrumentation import initialize

TRACER = trace.get_tracer("shop")
VISITS = metrics.get_meter("shop").create_counter("shop_visits")
LOG = logging.getLogger("shop")


def database_answers() -> bool:
    with TRACER.start_as_current_span("SELECT"):
        command = ["/usr/lib/postgresql/15/bin/psql", "--command", "SELECT now()"]
        return subprocess.run(command, capture_output=True, env={}).returncode == 0


class Handler(BaseHTTPRequestHandler):
    def do_GET(self) -> None:
        with TRACER.start_as_current_span("GET /", kind=trace.SpanKind.SERVER):
            VISITS.add(1)
            for customer in parse_qs(urlsplit(self.path).query).get("customer", []):
                LOG.info("an order was placed", extra={"user.name": customer})
            works = database_answers()
            if not works:
                LOG.error("the database does not answer")
            self.send_response_only(200 if works else 503)
            self.end_headers()


if __name__ == "__main__":
    initialize()
    LOG.setLevel(logging.INFO)
    ThreadingHTTPServer(("127.0.0.1", 5000), Handler).serve_forever()
