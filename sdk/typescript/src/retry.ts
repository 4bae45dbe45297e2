// Decides whether and when a failed request is repeated.

import { ClientError } from './errors.js';

const FIRST_PAUSE_MS = 200;
const LONGEST_PAUSE_MS = 10_000;
/** A timer with a longer delay fires at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

export function after(ms: number, action: () => void): ReturnType<typeof setTimeout> {
  return setTimeout(action, Math.min(ms, LONGEST_TIMER_MS));
}

/** Waits until the time has passed or the signal is aborted. */
export function sleep(ms: number, signal?: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const timer = after(signal?.aborted ? 0 : ms, wake);
    signal?.addEventListener('abort', wake);
    function wake() {
      clearTimeout(timer);
      signal?.removeEventListener('abort', wake);
      resolve();
    }
  });
}

/** The growing pauses between attempts, which end after `durationMs`. */
export class Backoff {
  private readonly deadline: number;
  private pauseMs = FIRST_PAUSE_MS;

  constructor(
    durationMs: number,
    private readonly warn: (message: string) => void,
    private readonly signal?: AbortSignal,
  ) {
    this.deadline = Date.now() + durationMs;
  }

  /** Waits for the next attempt, or throws the error if there is to be none. */
  async wait(error: unknown): Promise<void> {
    if (!(error instanceof ClientError) || !error.temporary) throw error;
    // The random part keeps the clients of a restarted node from returning all at once.
    const pauseMs = Math.max(this.pauseMs * (0.5 + Math.random() / 2), error.retryAfterMs);
    if (Date.now() + pauseMs > this.deadline) throw error;
    this.warn(`${error.message}; retrying in ${(pauseMs / 1000).toFixed(1)} s`);
    await sleep(pauseMs, this.signal);
    this.pauseMs = Math.min(this.pauseMs * 2, LONGEST_PAUSE_MS);
  }

  async retry<T>(attempt: () => Promise<T>): Promise<T> {
    for (;;) {
      try {
        return await attempt();
      } catch (error) {
        await this.wait(error);
      }
    }
  }
}
