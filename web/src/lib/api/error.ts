// Failed requests, with the node's own message and hint.
import type * as Api from '#lib/api/types.ts';

export class ApiError extends Error {
  readonly code: string;
  readonly hint?: string;
  /** Where a query is wrong, in bytes. */
  readonly span?: Api.Error['span'];

  constructor(
    /** The HTTP status, or 0 without a response. */
    readonly status: number,
    details: Api.Error,
    readonly body?: unknown,
  ) {
    super(details.message);
    this.code = details.code;
    this.hint = details.hint;
    this.span = details.span;
  }
}

/** How the routes under `/api/v1` fail. */
interface PrometheusError {
  errorType: string;
  error: string;
}

const isPrometheusError = (body: { error?: unknown } | undefined): body is PrometheusError =>
  typeof body?.error === 'string' && 'errorType' in body;

export async function errorFromResponse(response: Response): Promise<ApiError> {
  // Loki's API refuses in plain text.
  const isLoki = response.url.includes('/loki/api/') && response.headers.get('content-type')?.startsWith('text/plain');
  if (isLoki) return new ApiError(response.status, { code: 'loki_error', message: (await response.text()).trim() });
  const body: Partial<Api.ErrorAnswer> | PrometheusError | undefined = await response.json().catch(() => undefined);
  if (isPrometheusError(body))
    return new ApiError(response.status, { code: body.errorType, message: body.error }, body);
  if (body?.error?.message) return new ApiError(response.status, body.error, body);
  // Not one of the node's errors: usually a proxy answered.
  const code = response.status >= 502 && response.status <= 504 ? 'node_unreachable' : 'http_error';
  const message = `The request failed with HTTP status ${response.status}`;
  return new ApiError(response.status, { code, message, hint: 'Check the node and any proxy in front of it.' }, body);
}

export function unreachable(): ApiError {
  const hint = 'Check your connection, or open the page of another node.';
  return new ApiError(0, { code: 'node_unreachable', message: 'The node cannot be reached', hint });
}

export function toApiError(error: unknown): ApiError {
  if (error instanceof ApiError) return error;
  return new ApiError(0, { code: 'client_error', message: error instanceof Error ? error.message : String(error) });
}

export function isAbort(error: unknown): boolean {
  return error instanceof DOMException && error.name === 'AbortError';
}
