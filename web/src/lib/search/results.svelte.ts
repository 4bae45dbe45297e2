// Runs a search: the first page of rows, then histogram and field counts, and further pages on demand.
import { toApiError, type ApiError } from '#lib/api/index.ts';
import {
  fetchFields,
  fetchHits,
  runQuery,
  type Answer,
  type Envelope,
  type FieldCounts,
  type Hits,
  type Scope,
} from './query';
import type { Row } from './row';
import { splitQuery } from './vql';

export const PAGE_ROWS = 200;

export interface Search extends Required<Scope> {
  archive: boolean;
}

/** The events of a search, before pipes aggregate them. */
export function eventScope({ q, from, to, class: eventClass }: Search): Scope {
  return { q: splitQuery(q).events, from, to, class: eventClass };
}

export class Results {
  /** The search that the rows belong to. Earlier results stay while another search runs. */
  search = $state.raw<Search>();
  answer = $state.raw<Answer>();
  rows = $state.raw<Row[]>([]);
  cursor = $state<string | null>(null);
  hits = $state.raw<Hits>();
  fields = $state.raw<FieldCounts>();
  /** The events that `hits` and `fields` count; a new object for each count. */
  counted = $state.raw<Scope>();
  /** `counting`: the rows are here, while `hits` and `fields` are still those of the search before. */
  phase = $state<'searching' | 'counting' | 'done' | 'cancelled'>('searching');
  error = $state.raw<ApiError>();
  countError = $state.raw<ApiError>();
  pageError = $state.raw<ApiError>();
  loadingPage = $state(false);
  #partialPage = $state.raw<Answer>();
  #controller = new AbortController();

  get running(): boolean {
    return this.phase === 'searching' || this.phase === 'counting';
  }

  /** Matching events in total. Counts never include archived events. */
  get total(): number | undefined {
    return this.phase === 'counting' || this.search?.archive ? undefined : this.hits?.total;
  }

  /** The least complete of the answers that are on the page. */
  get completeness(): Envelope | undefined {
    const answers = [this.#partialPage, this.answer, this.total === undefined ? undefined : this.hits];
    return (
      answers.find((answer) => answer?.partial_reason) ??
      answers.find((answer) => answer?.complete === false) ??
      this.answer
    );
  }

  async run(search: Search): Promise<void> {
    this.#controller.abort();
    const { signal } = (this.#controller = new AbortController());
    this.phase = 'searching';
    this.loadingPage = false;
    try {
      const answer = await runQuery({ ...search, limit: PAGE_ROWS, explain: true }, signal);
      if (signal.aborted) return;
      this.#show(search, answer);
      this.phase = 'counting';
      await this.recount();
    } catch (cause) {
      if (signal.aborted) return;
      this.#show();
      this.hits = this.fields = undefined;
      this.error = toApiError(cause);
    }
    if (!signal.aborted) this.phase = 'done';
  }

  #show(search?: Search, answer?: Answer) {
    this.search = search;
    this.answer = answer;
    this.rows = answer?.rows ?? [];
    this.cursor = answer?.cursor ?? null;
    this.error = this.countError = this.pageError = this.#partialPage = undefined;
  }

  /** Loads the histogram and the field counts. */
  async recount(): Promise<void> {
    const { signal } = this.#controller;
    if (!this.search) return;
    const scope = eventScope(this.search);
    try {
      const counts = await Promise.all([fetchHits(scope, ['level'], signal), fetchFields(scope, signal)]);
      if (signal.aborted) return;
      [this.hits, this.fields] = counts;
      this.counted = scope;
      this.countError = undefined;
    } catch (cause) {
      if (signal.aborted) return;
      this.hits = this.fields = undefined;
      this.countError = toApiError(cause);
    }
  }

  async nextPage(): Promise<void> {
    if (!this.search || !this.cursor || this.loadingPage || this.phase === 'searching') return;
    const { signal } = this.#controller;
    this.loadingPage = true;
    this.pageError = undefined;
    try {
      const page = await runQuery({ ...this.search, limit: PAGE_ROWS, cursor: this.cursor }, signal);
      if (signal.aborted) return;
      this.rows = this.rows.concat(page.rows);
      this.cursor = page.cursor;
      if (page.partial_reason) this.#partialPage = page;
    } catch (cause) {
      if (signal.aborted) return;
      this.pageError = toApiError(cause);
    }
    this.loadingPage = false;
  }

  /** Closing the connection also cancels the query on the node. */
  cancel(): void {
    this.#controller.abort();
    this.#controller = new AbortController();
    this.loadingPage = false;
    if (this.phase === 'counting') [this.hits, this.fields, this.phase] = [undefined, undefined, 'done'];
    else if (this.phase === 'searching') this.phase = 'cancelled';
  }
}
