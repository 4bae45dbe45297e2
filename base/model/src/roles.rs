//! Well-known field names. [`crate::common`] reads an event's message, level, host, service and trace id from them.

/// The field that lists the stream labels of a pushed event: `app,env`.
pub const STREAM_FIELDS: &str = "_stream_fields";
/// The first of these that an event has is its message.
pub const MESSAGE: [&str; 6] = ["message", "msg", "_msg", "body", "log", "event.original"];
/// Further names of the message. They count only if none of [`MESSAGE`] does.
pub const RARER_MESSAGES: [&str; 22] = [
    "MESSAGE",
    "Message",
    "@message",
    "Msg",
    "formattedMessage",
    "displayMessage",
    "_source.message",
    "fields.message",
    "@m",
    "@mt",
    "RenderedMessage",
    "MessageTemplate",
    "textPayload",
    "jsonPayload.message",
    "body.stringValue",
    "record.message",
    "short_message",
    "logMessage",
    "log_message",
    "event.message",
    "payload.message",
    "text",
];
/// Like [`MESSAGE`], for the severity level.
pub const LEVEL: [&str; 8] =
    ["level", "severity", "severity_text", "log.level", "lvl", "levelname", "loglevel", "SeverityText"];
/// Like [`MESSAGE`], for the host.
pub const HOST: [&str; 15] = [
    "host",
    "hostname",
    "host.name",
    "Hostname",
    "computer",
    "Computer",
    "HOST",
    "_HOSTNAME",
    "host.hostname",
    "host_name",
    "system.host.hostname",
    "fields.host",
    "fields.hostname",
    "fromhost",
    "Host",
];
/// Like [`MESSAGE`], for the service: what the sender calls itself, then its container, program and logger.
pub const SERVICE: [&str; 22] = [
    "service",
    "service.name",
    "service_name",
    "fields.service",
    "app",
    "application",
    "app_name",
    "appname",
    "app_kubernetes_io_name",
    "k8s.container.name",
    "kubernetes.container_name",
    "container",
    "container_name",
    "process.name",
    "SYSLOG_IDENTIFIER",
    "programname",
    "PROGRAM",
    "Service",
    "component",
    "workload",
    "job",
    "name",
];
/// Like [`MESSAGE`], for the id of the trace.
pub const TRACE_ID: [&str; 9] = [
    "trace_id",
    "trace.id",
    "traceId",
    "traceID",
    "traceid",
    "TraceId",
    "otelTraceID",
    "dd.trace_id",
    "fields.trace_id",
];
/// The labels from which Loki derives its label `service_name`, in its order.
pub const LOKI_SERVICE: [&str; 13] = [
    "service_name",
    "service.name",
    "service",
    "app",
    "application",
    "app_name",
    "name",
    "app_kubernetes_io_name",
    "container",
    "container_name",
    "component",
    "workload",
    "job",
];
/// Low-cardinality fields that describe an event's origin, used as stream labels by stream-oriented APIs. In
/// alphabetical order.
pub const LABELS: [&str; 23] = [
    "app",
    "application",
    "cluster",
    "container",
    "container_name",
    "deployment.environment",
    "env",
    "environment",
    "host",
    "host.name",
    "hostname",
    "instance",
    "job",
    "k8s.container.name",
    "k8s.namespace.name",
    "k8s.pod.name",
    "namespace",
    "pod",
    "region",
    "service",
    "service.name",
    "service_name",
    "source",
];
