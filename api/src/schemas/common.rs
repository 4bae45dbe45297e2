//! The parameters and responses that routes of several subjects share.

use super::{Content, Operation, json_text};
use crate::http::failure::Envelope;

pub(crate) fn traceql_parameter(op: &mut Operation) {
    op.query("q").about("TraceQL search; defaults to all spans");
}

pub(crate) fn extra_filters_parameter(op: &mut Operation) {
    op.query("extra_filters").about("Additional filter that events must match; repeatable");
}

pub(crate) fn timeout_parameter(op: &mut Operation) {
    op.query("timeout")
        .default("60")
        .about("Query timeout, in seconds or with a unit; at most 600 s. On expiry the query is cancelled with 504");
}

pub(crate) fn language_parameter(op: &mut Operation) {
    op.query("lang")
        .one_of(&["vql", "logsql"])
        .default("vql")
        .about("Query language; in `logsql`, words are case-sensitive");
}

pub(crate) fn user_parameter(op: &mut Operation) {
    op.path("user").about("Login name, e-mail address or id");
}

pub(crate) fn period_parameters(op: &mut Operation) {
    op.query("from").about("Start of the period; defaults to 7 days before its end");
    op.query("to").about("End of the period; defaults to now");
}

pub(crate) fn error(response: &mut Content) {
    response.named("Error").json::<Envelope>().about("The request failed").example(json_text!({
            "error": {
                "code": "query_parse", "message": "unknown pipe `stast`", "hint": "did you mean `stats`?",
                "span": { "start": 4, "end": 9 },
                "rendered": "error: unknown pipe `stast`\n1 | * | stast count()\n  |     ^^^^^\n  = hint: did you mean `stats`?"
            }
        }));
}

pub(crate) fn plain_error(response: &mut Content) {
    response.about("Error message in plain text").media("text/plain");
}
