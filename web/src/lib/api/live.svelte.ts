// The tab's one connection to `GET /v1/live`, which names the topics that have changed.
import { preferences } from '$lib/preferences.svelte';
import { on } from 'svelte/events';
import { createSubscriber } from 'svelte/reactivity';
import { request } from './client';
import { toApiError } from './error';
import { readLines } from './stream';
import type { LiveUpdate, Topic } from './types';

export type { Topic };

/** The node sends a heartbeat every 15 seconds. */
const SILENCE_MS = 40_000;
/** How long loads wait for the first message, which a buffering proxy may hold back. */
const START_MS = 2000;

const trackVisibility = createSubscriber((update) => on(document, 'visibilitychange', update));

class Live {
  /** Since when the node has not answered. */
  unreachableSince = $state<number>();
  /** True until the page's first message. That message names every topic, so an earlier load would be repeated. */
  starting = $state(false);
  #hasStarted = false;
  #events = new EventTarget();

  /** False in a hidden tab, which must not hold one of the browser's six connections, and while updates are off. */
  get active(): boolean {
    trackVisibility();
    return !document.hidden && preferences.liveUpdates;
  }

  /** Calls `listener` once for each message that names one of `topics`. Returns a function that unsubscribes. */
  subscribe(topics: readonly Topic[], listener: () => void): () => void {
    return on(this.#events, 'change', (event) => {
      if ((event as CustomEvent<Topic[]>).detail.some((topic) => topics.includes(topic))) listener();
    });
  }

  onReconnect(listener: () => void): () => void {
    return on(this.#events, 'connect', listener);
  }

  /** Stays connected until the returned function is called. */
  connect(): () => void {
    let attempt: AbortController;
    let timer: ReturnType<typeof setTimeout>;
    let stopped = false;
    let failures = 0;

    if (!this.#hasStarted) {
      this.starting = this.#hasStarted = true;
      setTimeout(() => (this.starting = false), START_MS);
    }

    const schedule = (run: () => void, ms: number) => {
      clearTimeout(timer);
      timer = setTimeout(run, ms);
    };
    const watch = () => schedule(() => attempt.abort(), SILENCE_MS);

    const listen = async () => {
      attempt = new AbortController();
      watch();
      let connected = false;
      try {
        const options = { headers: { Accept: 'text/event-stream' }, signal: attempt.signal };
        for await (const lines of readLines(await request('GET', '/v1/live', undefined, options))) {
          watch();
          if (!connected) this.#events.dispatchEvent(new Event('connect'));
          [connected, failures, this.unreachableSince] = [true, 0, undefined];
          // Each message is one `data:` line; the other lines are heartbeats.
          const messages: LiveUpdate[] = lines
            .filter((line) => line.startsWith('data:'))
            .map((line) => JSON.parse(line.slice(5)));
          const detail = messages.flatMap(({ changed }) => changed ?? []);
          this.#events.dispatchEvent(new CustomEvent('change', { detail }));
          this.starting = false;
        }
      } catch (cause) {
        if (stopped) return;
        const { code } = toApiError(cause);
        // A connection that breaks is normal. Only a failed attempt to make a new one is reported.
        if (!connected && (code === 'node_unreachable' || attempt.signal.aborted)) this.unreachableSince ??= Date.now();
        else this.unreachableSince = undefined;
      }
      this.starting = false;
      if (!stopped) schedule(listen, Math.min(500 * 2 ** failures++, 5000));
    };

    void listen();
    return () => {
      stopped = true;
      clearTimeout(timer);
      attempt.abort();
      this.unreachableSince = undefined;
    };
  }
}

export const live = new Live();
