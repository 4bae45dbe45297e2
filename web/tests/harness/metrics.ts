// Sends made-up series to a node, as OTLP in JSON.
import type { VigilNode } from './node';

export interface Series {
  /** A name that ends in `_total` is a counter. */
  name: string;
  labels?: Record<string, string>;
  /** By the seconds since the first sample. */
  value: (seconds: number) => number;
}

const INTERVAL = 15;
const MARGIN = 20 * 60;

/** The samples also reach into the future, so that rates stay the same while a test runs. */
export async function sendSeries(node: VigilNode, all: Series[]): Promise<void> {
  const start = Math.floor(Date.now() / 1000) - MARGIN;
  const offsets = Array.from({ length: (2 * MARGIN) / INTERVAL + 1 }, (_, index) => index * INTERVAL);
  const metrics = all.map(({ name, labels = {}, value }) => {
    const attributes = Object.entries(labels).map(([key, stringValue]) => ({ key, value: { stringValue } }));
    const dataPoints = offsets.map((offset) => ({
      attributes,
      timeUnixNano: `${start + offset}000000000`,
      asDouble: value(offset),
    }));
    const data = name.endsWith('_total')
      ? { sum: { isMonotonic: true, aggregationTemporality: 2, dataPoints } }
      : { gauge: { dataPoints } };
    return { name, description: `Help for ${name}.`, ...data };
  });
  await node.api('POST', '/v1/metrics', { resourceMetrics: [{ scopeMetrics: [{ metrics }] }] });
}
