// The browser's one connection to `GET /v1/live`, which names the topics that have changed.
import { href } from '#lib/nav.ts';
import { preferences } from '#lib/preferences.svelte.ts';
import { on } from 'svelte/events';
import { createSubscriber } from 'svelte/reactivity';
import { request } from './client';
import { toApiError } from './error';
import { SharedStream, type Member } from './shared-stream';
import { pause, readLines } from './stream';
import type { LiveUpdate, Topic } from './types';

export type { Topic };

/** The node sends a heartbeat every 15 seconds. */
const SILENCE_MS = 40_000;
/** How long loads wait for the first message, which a buffering proxy may hold back. */
const START_MS = 2000;

const trackVisibility = createSubscriber((update) => on(document, 'visibilitychange', update));

type Message = { kind: 'changed'; topics: Topic[]; isFirst: boolean } | { kind: 'closed'; isUnreachable: boolean };

/** Reads one response to its end, and returns whether it had any message. */
async function listen(send: (message: Message) => void, stopped: AbortSignal): Promise<boolean> {
  const silence = new AbortController();
  const watch = () => setTimeout(() => silence.abort(), SILENCE_MS);
  let timer = watch();
  let isFirst = true;
  let isUnreachable = false;
  try {
    const options = { headers: { Accept: 'text/event-stream' }, signal: AbortSignal.any([stopped, silence.signal]) };
    for await (const lines of readLines(await request('GET', '/v1/live', undefined, options))) {
      stopped.throwIfAborted();
      clearTimeout(timer);
      timer = watch();
      // Each message is one `data:` line; the other lines are heartbeats.
      const data = lines.filter((line) => line.startsWith('data:'));
      const updates: LiveUpdate[] = data.map((line) => JSON.parse(line.slice(5)));
      send({ kind: 'changed', topics: updates.flatMap(({ changed }) => changed ?? []), isFirst });
      isFirst = false;
    }
  } catch (cause) {
    // A connection that breaks is normal. Only a failed attempt to make a new one is reported.
    isUnreachable = isFirst && (toApiError(cause).code === 'node_unreachable' || silence.signal.aborted);
  }
  clearTimeout(timer);
  if (!stopped.aborted) send({ kind: 'closed', isUnreachable });
  return !isFirst;
}

async function serve(tabs: Member<null, Message>[], stopped: AbortSignal) {
  let failures = 0;
  while (!stopped.aborted) {
    const wasConnected = await listen((message) => tabs.forEach(({ send }) => send(message)), stopped);
    if (wasConnected) failures = 0;
    await pause(Math.min(500 * 2 ** failures++, 5000));
  }
}

class Live {
  /** Since when the node has not answered. */
  unreachableSince = $state<number>();
  /** True until the page's first message. That message names every topic, so an earlier load would be repeated. */
  starting = $state(false);
  #hasStarted = false;
  #events = new EventTarget();

  /** False in a hidden tab, whose timers the browser slows down, and while updates are off. */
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
    if (!this.#hasStarted) {
      this.starting = this.#hasStarted = true;
      setTimeout(() => (this.starting = false), START_MS);
    }

    const receive = (message: Message) => this.#receive(message);
    const stream = new SharedStream(href('/v1/live'), { wish: () => null, receive, serve });
    return () => {
      stream.close();
      this.unreachableSince = undefined;
    };
  }

  #receive(message: Message) {
    if (message.kind === 'closed' && message.isUnreachable) this.unreachableSince ??= Date.now();
    else this.unreachableSince = undefined;
    if (message.kind === 'changed') {
      if (message.isFirst) this.#events.dispatchEvent(new Event('connect'));
      this.#events.dispatchEvent(new CustomEvent('change', { detail: message.topics }));
    }
    this.starting = false;
  }
}

export const live = new Live();
