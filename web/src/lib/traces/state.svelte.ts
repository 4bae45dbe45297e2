// The state of a waterfall. The open span and the zoom are in the URL.
import { page } from '$app/state';
import { setParams } from '#lib/nav.ts';
import type { Trace } from './api';
import { confine, readZoom, stretch, type Interval } from './axis';
import { serviceColor } from './format';
import { findRepeats, isRepeat, withRepeats } from './repeats';
import { clockSkew } from './skew';
import {
  allCollapsed,
  buildTree,
  keysOf,
  searchText,
  visibleNodes,
  withAncestorsExpanded,
  withToggled,
  type SpanNode,
} from './tree';

const NONE: ReadonlySet<string> = new Set();

const param = (name: string) => page.url.searchParams.get(name) ?? '';

export class WaterfallState {
  readonly #trace: () => Trace;

  constructor(trace: () => Trace) {
    this.#trace = trace;
  }

  get trace(): Trace {
    return this.#trace();
  }

  readonly nodes = $derived(buildTree(this.trace.spans));
  /** In the order of their first span. */
  readonly services = $derived([...Map.groupBy(this.nodes, ({ span }) => span.service).keys()]);
  readonly deepest = $derived(this.nodes.reduce((depth, { span }) => Math.max(depth, span.depth), 0));
  readonly rootCount = $derived(this.nodes.filter(({ parent }) => !parent).length);
  readonly skewed = $derived(this.nodes.filter((node) => clockSkew(node) !== 0));
  readonly #repeats = $derived(findRepeats(this.nodes));

  collapsed = $state.raw(NONE);
  /** The repeats that show all of their spans. */
  unfolded = $state.raw(NONE);
  readonly rows: SpanNode[] = $derived.by(() => {
    const wanted = this.open ? [this.open, ...this.matches] : this.matches;
    return withRepeats(visibleNodes(this.nodes, this.collapsed), this.#repeats, this.unfolded, wanted);
  });

  readonly openKey = $derived(param('span'));
  /** The span whose details are shown. */
  readonly open = $derived(this.nodes.find(({ key }) => key === this.openKey));

  /** A new object for every move, so that the list scrolls back even to the same span. */
  cursor = $state.raw({ key: '' });
  /** The row that the keyboard acts on: the span at the cursor, or the collapsed one that hides it. */
  readonly active = $derived.by(() => {
    const wanted = this.cursor.key;
    const index = [...this.nodes, ...this.#repeats].find(({ key }) => key === wanted)?.index ?? -1;
    return this.rows.findLast((row) => row.index <= index) ?? this.rows[0];
  });

  find = $state('');
  readonly #words = $derived(this.find.toLowerCase().split(/\s+/).filter(Boolean));
  readonly #texts = $derived(this.trace.spans.map(searchText));
  readonly matches = $derived.by(() => {
    const words = this.#words;
    if (words.length === 0) return [];
    const texts = this.#texts;
    return this.nodes.filter(({ index }) => words.every((word) => texts[index].includes(word)));
  });

  readonly #zoomText = $derived(param('zoom'));
  readonly zoom = $derived(readZoom(this.#zoomText, this.trace.duration_ns));
  readonly isZoomed = $derived(this.zoom.end - this.zoom.start < this.trace.duration_ns);

  colorOf = (service: string) => serviceColor(this.services.indexOf(service));

  /** Undefined for a row that has nothing to expand. */
  isExpanded(row: SpanNode): boolean | undefined {
    if (isRepeat(row)) return this.unfolded.has(row.key);
    return row.descendants > 0 ? !this.collapsed.has(row.key) : undefined;
  }

  moveTo(node: SpanNode | undefined) {
    if (!node) return;
    this.collapsed = withAncestorsExpanded(this.collapsed, node);
    this.cursor = { key: node.key };
  }

  search(text: string) {
    this.find = text;
    this.moveTo(this.matches.at(0));
  }

  showDetails(node: SpanNode | undefined) {
    this.moveTo(node);
    void setParams({ span: node?.key }, { replace: true });
  }

  toggleDetails(node: SpanNode) {
    if (isRepeat(node)) return this.toggleChildren(node);
    this.moveTo(node);
    this.showDetails(node === this.open ? undefined : node);
  }

  toggleChildren(node: SpanNode) {
    if (isRepeat(node)) this.unfolded = withToggled(this.unfolded, node);
    else this.collapsed = withToggled(this.collapsed, node);
    this.moveTo(node);
  }

  toggleAll() {
    const expands = this.collapsed.size > 0;
    this.unfolded = expands ? keysOf(this.#repeats) : NONE;
    this.collapsed = expands ? NONE : allCollapsed(this.nodes);
    this.moveTo(this.active);
  }

  /** Without an interval, shows the whole trace. */
  zoomTo(interval?: Interval) {
    const total = this.trace.duration_ns;
    const { start, end } = confine(interval ?? { start: 0, end: total }, total);
    void setParams({ zoom: end - start < total ? `${start}-${end}` : null }, { replace: true });
  }

  zoomToSpan(node: SpanNode) {
    this.zoomTo(stretch(node, -0.02, 0.02));
  }

  /** Halves the interval around the active span, so that it stays in sight. */
  zoomIn() {
    const { start, end } = this.zoom;
    const focus = Math.max(start, Math.min(end, (this.active.start + this.active.end) / 2));
    this.zoomTo({ start: (start + focus) / 2, end: (end + focus) / 2 });
  }
}
