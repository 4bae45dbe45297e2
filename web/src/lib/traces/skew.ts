// Finds spans whose times are impossible unless the clocks of two machines differ.
import { storedNames } from '#lib/search/common.ts';
import type { Span } from './api';
import { formatNanos, NANOS_PER_MS } from './format';
import type { SpanNode } from './tree';

/** Some libraries round times to milliseconds. */
const TOLERANCE = NANOS_PER_MS;

function firstText({ resource }: Span, attributes: string[]): string | undefined {
  const values = attributes.map((name) => resource[name]);
  return values.find((value): value is string => typeof value === 'string' && value !== '');
}

/** The common field `host`, by which the page of a host finds its spans. */
export const hostOf = (span: Span) => firstText(span, storedNames('host'));

/** Each pod is a host, but has the clock of its node. */
const machineOf = (span: Span) => firstText(span, ['k8s.node.name']) ?? hostOf(span);

function sharesClock(child: Span, parent: Span): boolean {
  if (machineOf(child) && machineOf(parent)) return machineOf(child) === machineOf(parent);
  return child.service === parent.service && child.kind !== 'server';
}

/** The nanoseconds by which a span's clock is at least ahead of its parent's; negative if it is behind. */
export function clockSkew({ span, start, parent }: SpanNode): number {
  if (!parent) return 0;
  // A consumer may begin to wait before its message is sent, or handle it long after.
  const isAsynchronous = span.kind === 'consumer' || parent.span.kind === 'producer';
  if (isAsynchronous || sharesClock(span, parent.span)) return 0;
  if (start < parent.start - TOLERANCE) return start - parent.start;
  // A server may work on after it has answered, or begin after its client gave up. It cannot answer before it begins.
  const wasAnswered = span.kind === 'server' && parent.span.kind === 'client' && parent.span.status !== 'error';
  return wasAnswered && start > parent.end + TOLERANCE ? start - parent.end : 0;
}

export function describeSkew(skew: number): string {
  const amount = formatNanos(Math.abs(skew));
  return skew < 0
    ? `This span starts ${amount} before its caller, so its machine’s clock is probably behind by at least that much.`
    : `This span starts ${amount} after its caller got the answer, so its machine’s clock is probably ahead by at least that much.`;
}
