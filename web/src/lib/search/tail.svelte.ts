// The live tail of this tab: the newest stored events, then new ones. It updates the page ten times a second at most.
import { untrack } from 'svelte';
import { ApiError, toApiError } from '#lib/api/index.ts';
import { SharedStream } from '#lib/api/shared-stream.ts';
import { href } from '#lib/nav.ts';
import { runQuery, type Scope } from './query';
import { PAGE_ROWS } from './results.svelte';
import { eventId, parseExact, type Row } from './row';
import { TAIL_ROWS_MAX, TailBuffer, type Entry } from './tail-buffer';
import { isFinal, RETRY_MS, serveTails, type TailMessage, type TailWish } from './tail-connection';

const PAINT_MS = 100;
const RATE_WINDOW_MS = 2000;

export class Tail {
  rows = $state.raw<Row[]>([]);
  /** New events that are not shown yet. */
  waiting = $state(0);
  /** Events that the node did not send because this page read too slowly. */
  skipped = $state(0);
  /** Events per second. */
  rate = $state(0);
  paused = $state(false);
  started = $state(false);
  disconnectedAt = $state<number>();
  /** Why the node refuses to follow this query. */
  error = $state.raw<ApiError>();

  #scope: Scope;
  #held = false;
  #buffer = new TailBuffer();
  #cursor = '';
  #heardAt = 0;
  #received = 0;
  /** Events of the first page, which the stream may bring again. */
  #backlog?: ReadonlySet<string | undefined>;
  /** What the stream has brought while the first page loads. */
  #early?: Entry[];
  #stream?: SharedStream<TailWish, TailMessage>;
  #loading?: AbortController;
  #retry?: ReturnType<typeof setTimeout>;

  constructor(scope: Scope) {
    this.#scope = scope;
  }

  get following(): boolean {
    return !this.paused && !this.error && !this.disconnectedAt;
  }

  /** Follows until the returned function is called. A later call resumes where this one ended. */
  connect(): () => void {
    const timers = [setInterval(() => this.#paint(), PAINT_MS), setInterval(() => this.#measure(), RATE_WINDOW_MS)];
    untrack(() => this.#join());
    return () => {
      this.#leave();
      timers.forEach(clearInterval);
    };
  }

  togglePause(): void {
    this.paused = !this.paused;
  }

  /** While someone reads the list, new events wait, so that nothing moves under the pointer. */
  hold(held: boolean): void {
    this.#held = held;
  }

  showWaiting(): void {
    this.rows = this.#buffer.flush();
    this.waiting = 0;
  }

  #paint() {
    if (this.paused || this.#held) this.waiting = this.#buffer.waiting;
    else if (this.#buffer.waiting) this.showWaiting();
  }

  #measure() {
    this.rate = Math.ceil((this.#received * 1000) / RATE_WINDOW_MS);
    this.#received = 0;
  }

  #join() {
    const { q, class: eventClass = 'logs' } = this.#scope;
    this.#stream = new SharedStream<TailWish, TailMessage>(href('/v1/tails'), {
      wish: () => ({ q: q.trim() || '*', class: eventClass, cursor: this.#cursor, heardAt: this.#heardAt }),
      receive: (message) => this.#receive(message),
      serve: serveTails,
    });
  }

  #leave() {
    clearTimeout(this.#retry);
    this.#loading?.abort();
    this.#stream?.close();
    this.#stream = undefined;
    // Without its first page, the tail has to start again.
    if (this.#early) this.#cursor = '';
  }

  #receive(message: TailMessage) {
    switch (message.kind) {
      case 'connected':
        this.disconnectedAt = undefined;
        break;
      case 'disconnected':
        this.disconnectedAt ??= Date.now();
        break;
      case 'refused':
        this.error = new ApiError(message.status, message.error);
        // This tab may be in the middle of passing messages on to others.
        queueMicrotask(() => this.#leave());
        break;
      case 'block':
        // The stream is open before the first page is read, so no event falls between the two.
        if (message.isFirst) void this.#loadBacklog();
        this.#cursor = message.cursor;
        this.#heardAt = Date.now();
        this.#received += message.lines.length;
        this.skipped += message.skipped;
        this.#add(message.lines.map((line) => ({ row: parseExact<Row>(line), size: line.length })));
    }
  }

  #add(entries: Entry[]) {
    // One more than fits, so that the buffer notices the gap.
    if (this.#early) this.#early = this.#early.concat(entries).slice(-TAIL_ROWS_MAX - 1);
    else this.#buffer.add(entries.filter(({ row }) => !this.#backlog?.has(eventId(row))));
  }

  async #loadBacklog() {
    this.#loading?.abort();
    const { signal } = (this.#loading = new AbortController());
    this.#early = [];
    try {
      const { rows } = await runQuery({ ...this.#scope, limit: PAGE_ROWS }, signal);
      if (!signal.aborted) this.#startWith(rows);
    } catch (cause) {
      if (signal.aborted) return;
      this.#leave();
      this.disconnectedAt ??= Date.now();
      const error = toApiError(cause);
      if (isFinal(error.status)) this.error = error;
      else this.#retry = setTimeout(() => this.#join(), RETRY_MS);
    }
  }

  #startWith(rows: Row[]) {
    // eslint-disable-next-line svelte/prefer-svelte-reactivity -- nothing on the page depends on it
    this.#backlog = new Set(rows.map(eventId).filter(Boolean));
    this.#buffer.restart(rows.reverse().map((row) => ({ row, size: JSON.stringify(row).length })));
    const early = this.#early ?? [];
    this.#early = undefined;
    this.#add(early);
    if (!this.started) this.showWaiting();
    this.started = true;
  }
}
