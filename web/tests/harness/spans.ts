// Sends made-up spans to a node, as OTLP in JSON.
import { expect } from '@playwright/test';
import type { VigilNode } from './node';

export interface Span {
  id: number;
  parent?: number;
  service: string;
  name: string;
  /** In milliseconds, from the start of the trace. */
  offset?: number;
  duration: number;
  /** Further fields of OTLP. */
  extra?: object;
}

export const spanId = (id: number) => id.toString(16).padStart(16, '0');

export const unixNanos = (ms: number) => `${ms}000000`;

export const attributes = (values: Record<string, string>) =>
  Object.entries(values).map(([key, stringValue]) => ({ key, value: { stringValue } }));

export async function sendSpans(node: VigilNode, traceId: string, start: number, spans: Span[]): Promise<void> {
  const encode = ({ id, parent, name, offset = 0, duration, extra }: Span) => ({
    traceId,
    spanId: spanId(id),
    parentSpanId: parent ? spanId(parent) : undefined,
    name,
    startTimeUnixNano: unixNanos(start + offset),
    endTimeUnixNano: unixNanos(start + offset + duration),
    ...extra,
  });
  const resourceSpans = [...new Set(spans.map(({ service }) => service))].map((service) => ({
    resource: { attributes: attributes({ 'service.name': service }) },
    scopeSpans: [{ spans: spans.filter((span) => span.service === service).map(encode) }],
  }));
  await node.api('POST', '/v1/traces', { resourceSpans });
}

export async function waitForSpans(node: VigilNode, traceId: string, count: number): Promise<void> {
  await expect(async () => {
    expect(await node.api('GET', `/v1/traces/${traceId}?limit=1`)).toMatchObject({ span_count: count });
  }).toPass({ timeout: 120_000 });
}
