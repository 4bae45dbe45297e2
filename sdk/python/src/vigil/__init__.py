"""A structured, scrubbed, tamper-evident audit trail for Python applications."""

from vigil.capture.caller import bind, set_actor
from vigil.capture.handover import carry, current_actor
from vigil.core.context import AuditContext
from vigil.core.decorators import audit_log
from vigil.core.engine import AuditEngine, get_default_engine, set_default_engine
from vigil.core.event import AuditEvent
from vigil.core.exceptions import AuditError, ComplianceError, ConfigurationError, QueryError, StorageError
from vigil.evidence.verification import Verification, verify
from vigil.query import AuditQuery

__version__ = "0.3.0"

__all__ = [
    "AuditContext",
    "AuditEngine",
    "AuditError",
    "AuditEvent",
    "AuditQuery",
    "ComplianceError",
    "ConfigurationError",
    "QueryError",
    "StorageError",
    "Verification",
    "audit_log",
    "bind",
    "carry",
    "current_actor",
    "get_default_engine",
    "set_actor",
    "set_default_engine",
    "verify",
]
