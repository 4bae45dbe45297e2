// Reactive state for data that a page loads (`resource`) and for changes that it sends (`action`).
import { busyUntil, busyWhile } from '#lib/busy.svelte.ts';
import { untrack } from 'svelte';
import { isAbort, toApiError, type ApiError } from './error';
import { live, type Topic } from './live.svelte';

export interface Resource<T> {
  /** The last successful result. It stays while a load runs, and after a failure unless it is outdated or forbidden. */
  readonly data: T | undefined;
  readonly error: ApiError | undefined;
  readonly loading: boolean;
  /** The state that `load` reads has changed since `data` was loaded. */
  readonly outdated: boolean;
  reload(): Promise<void>;
}

/**
 * Loads at once, and again when state that `load` reads synchronously changes, when the node reports a change of a
 * `live` topic, or every `everyMs`. Call during component initialization.
 */
export function resource<T>(
  load: (signal: AbortSignal) => Promise<T>,
  options: { live?: Topic[]; everyMs?: number } = {},
): Resource<T> {
  let data = $state.raw<T>();
  let error = $state.raw<ApiError>();
  let loading = $state(true);
  let outdated = $state(false);
  let running: AbortController | undefined;
  let stale = false;
  const waiting = $derived(Boolean(options.live) && live.starting);

  async function run() {
    running?.abort();
    const { signal } = (running = new AbortController());
    loading = true;
    stale = false;
    try {
      const result = await load(signal);
      if (signal.aborted) return;
      data = result;
      error = undefined;
    } catch (cause) {
      if (signal.aborted) return;
      error = toApiError(cause);
      if (outdated || error.status === 403) data = undefined;
    }
    running = undefined;
    loading = outdated = false;
    if (stale) void run();
  }

  // Background reloads wait for a running load; aborting it would starve a slow connection.
  function refresh() {
    if (waiting) return;
    if (running) stale = true;
    else void run();
  }

  $effect(() => {
    outdated = true;
    if (waiting) return;
    void run();
    return () => running?.abort();
  });
  busyWhile(() => outdated);
  $effect(() => live.subscribe(options.live ?? [], refresh));
  $effect(() => live.onReconnect(() => error?.code === 'node_unreachable' && refresh()));
  $effect(() => {
    if (!options.everyMs) return;
    // A refusal is not repeated: the node would write each one to the audit log.
    const timer = setInterval(() => live.active && error?.status !== 403 && refresh(), options.everyMs);
    return () => clearInterval(timer);
  });

  return {
    get data() {
      return data;
    },
    get error() {
      return error;
    },
    get loading() {
      return loading;
    },
    get outdated() {
      return outdated;
    },
    reload: () => busyUntil(untrack(run)),
  };
}

/** Tracks a change that the user starts. `run` resolves to whether it succeeded, and ignores a second click. */
export function action<A extends unknown[]>(perform: (...args: A) => Promise<unknown>) {
  let busy = $state(false);
  let error = $state.raw<ApiError>();

  async function run(...args: A): Promise<boolean> {
    if (untrack(() => busy)) return false;
    busy = true;
    error = undefined;
    try {
      await perform(...args);
      return true;
    } catch (cause) {
      if (!isAbort(cause)) error = toApiError(cause);
      return false;
    } finally {
      busy = false;
    }
  }

  return {
    run,
    get busy() {
      return busy;
    },
    get error() {
      return error;
    },
    reset() {
      error = undefined;
    },
  };
}
