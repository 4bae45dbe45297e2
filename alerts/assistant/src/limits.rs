//! The limits of tools, prompts and answers.

/// Rows that a tool returns by default.
pub const ROWS_USUAL: usize = 20;
/// Rows that a tool returns at most.
pub const ROWS_MAX: usize = 100;
/// Characters of all rows of a tool's result. The rows share them, so a single one is shown in more detail.
pub const RESULT_CHARS_MAX: usize = 16_000;
/// Characters of one row in a prompt, and the least that a row of a tool's result may use.
pub const LINE_CHARS: usize = 400;
/// Bytes of an API response from which a tool makes its result.
pub const TOOL_INPUT_BYTES_MAX: usize = 32 << 20;
/// Bytes of a request to the MCP server.
pub const MCP_REQUEST_BYTES_MAX: usize = 256 << 10;
/// Distinct secrets that the redactor looks for in all texts of a request.
pub const SECRETS_MAX: usize = 2_000;
/// Characters of a question.
pub const QUESTION_CHARS_MAX: usize = 2_000;
/// Queries that a model may add to those that every question runs.
pub const PLANNED_QUERIES_MAX: usize = 4;
/// Characters of a statement, where the provider can enforce that.
pub const STATEMENT_CHARS_MAX: usize = 240;
/// Bytes of a model's response.
pub const RESPONSE_BYTES_MAX: u64 = 1 << 20;
/// Bytes that are read of a runbook.
pub const RUNBOOK_BYTES_MAX: u64 = 1 << 20;
/// Attempts to reach a busy provider.
pub const ATTEMPTS_MAX: u32 = 3;
/// Requests that a node sends to a provider at once. A local file serves one.
pub const CONCURRENT_REQUESTS_MAX: usize = 4;
/// Responses that a node keeps for identical requests.
pub const CACHED_RESPONSES_MAX: usize = 64;
