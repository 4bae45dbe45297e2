// Folds the equal children of a span, such as the queries of a loop, into one row of the waterfall.
import { clockSkew } from './skew';
import { hasFailed, type SpanNode } from './tree';

/** The row that stands for equal spans. It lies just before the first of them, and lasts as long as they do. */
export interface Repeat extends SpanNode {
  members: SpanNode[];
  /** The members about which there is nothing to remark. Only these are ever hidden. */
  ordinary: SpanNode[];
}

const ORDINARY_MIN = 5;
/** A span that takes this many times the median of its equals stays in sight. */
const OUTLIER_FACTOR = 5;

export const isRepeat = (row: SpanNode): row is Repeat => 'members' in row;

/** The spans that a row stands for. */
export const spansOf = (row: SpanNode) => (isRepeat(row) ? row.members : [row]);

const durationOf = ({ start, end }: SpanNode) => end - start;

export const totalDuration = (nodes: SpanNode[]) => nodes.reduce((sum, node) => sum + durationOf(node), 0);

function withAncestors(nodes: SpanNode[]): Set<SpanNode> {
  const all = new Set(nodes);
  // The loop also visits what it adds.
  for (const { parent } of all) if (parent) all.add(parent);
  return all;
}

function toRepeat(members: SpanNode[], remarkable: Set<SpanNode>): Repeat {
  const [first] = members;
  const median = members.map(durationOf).sort((a, b) => a - b)[Math.floor(members.length / 2)];
  return {
    ...first,
    key: `repeat-${first.key}`,
    index: first.index - 0.5,
    start: members.reduce((earliest, { start }) => Math.min(earliest, start), Infinity),
    end: members.reduce((latest, { end }) => Math.max(latest, end), -Infinity),
    children: [],
    descendants: 0,
    members,
    ordinary: members.filter((node) => !remarkable.has(node) && durationOf(node) <= OUTLIER_FACTOR * median),
  };
}

/** Equal spans need not be neighbours, since a loop often alternates between two calls. */
export function findRepeats(nodes: SpanNode[]): Repeat[] {
  const remarkable = withAncestors(nodes.filter((node) => hasFailed(node) || clockSkew(node) !== 0));
  const identity = ({ span }: SpanNode) => JSON.stringify([span.service, span.name, span.kind]);
  return nodes
    .filter(({ children }) => children.length >= ORDINARY_MIN)
    .flatMap(({ children }) => [...Map.groupBy(children, identity).values()])
    .map((members) => toRepeat(members, remarkable))
    .filter(({ ordinary }) => ordinary.length >= ORDINARY_MIN);
}

/** Adds the rows of repeats, and drops the ordinary members of those that are folded unless they lead to a `wanted` span. */
export function withRepeats(
  visible: SpanNode[],
  repeats: Repeat[],
  unfolded: ReadonlySet<string>,
  wanted: SpanNode[],
): SpanNode[] {
  const kept = withAncestors(wanted);
  const byFirstMember = new Map(repeats.map((repeat) => [repeat.members[0], repeat]));
  const folded = new Set(repeats.flatMap(({ key, ordinary }) => (unfolded.has(key) ? [] : ordinary)));
  const rows: SpanNode[] = [];
  let lastHidden = -1;
  for (const node of visible) {
    if (node.index <= lastHidden) continue;
    const repeat = byFirstMember.get(node);
    if (repeat) rows.push(repeat);
    if (folded.has(node) && !kept.has(node)) lastHidden = node.index + node.descendants;
    else rows.push(node);
  }
  return rows;
}
