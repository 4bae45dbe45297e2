// Errors thrown by the client.

import type { ErrorBody, IngestAnswer, QueryAnswer } from './types.js';

const TEMPORARY_STATUSES = [408, 429, 502, 503, 504, 507];

/** Base class of the client's errors. */
export class ClientError extends Error {
  override name = this.constructor.name;
  /** Whether the same request may succeed later. */
  temporary = false;
  /** How long the node asked to wait. */
  retryAfterMs = 0;
}

/** No whole response arrived. The request may have had its effect. */
export class NetworkError extends ClientError {
  override temporary = true;
}

/** The node, or a proxy in front of it, answered with an error. Programs may rely on `code`. */
export class ResponseError extends ClientError {
  readonly code: string;

  constructor(
    readonly status: number,
    readonly body: ErrorBody,
    retryAfterMs = 0,
  ) {
    super(`${body.code}: ${body.message}${body.hint ? ` (${body.hint})` : ''}`);
    this.code = body.code;
    this.temporary = TEMPORARY_STATUSES.includes(status);
    this.retryAfterMs = retryAfterMs;
  }
}

/** The node rejected some events, which `answer` lists. It has stored the others. */
export class RejectedEventsError extends ClientError {
  constructor(readonly answer: IngestAnswer) {
    const reasons = answer.rejected.slice(0, 3).map(({ line, reason }) => `; event ${line}: ${reason}`);
    super(`the node stored ${answer.accepted} and rejected ${answer.rejected_total}${reasons.join('')}`);
  }
}

/** A result may lack events. `page` has its rows and the reasons. */
export class IncompleteError extends ClientError {
  constructor(readonly page: QueryAnswer) {
    const reasons = [page.partial_reason, ...page.missing.map(({ node, reason }) => `${node}: ${reason}`)];
    super(`the result is incomplete: ${reasons.filter(Boolean).join('; ')}`);
  }
}
