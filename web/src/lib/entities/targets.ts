// Which host and which service a series of metrics belongs to.
import type { Labels } from '#lib/metrics/api.ts';

const LOOPBACK = /^(?:localhost|127\.0\.0\.1|::1)$/;

export function withoutPort(address: string): string {
  const match = /^\[(.+)\]:\d+$|^([^:]+):\d+$/.exec(address);
  return match?.[1] ?? match?.[2] ?? address;
}

/** Empty if the series names no host. */
export function hostOf(target: Labels): string {
  // OpenTelemetry's instance is an id of a process.
  if (target.__name__ === 'target_info') return target.host_name ?? target['host.name'] ?? '';
  const address = withoutPort(target.instance ?? '');
  // The instance of a probe is the URL that it asks.
  if (address.includes('://')) return '';
  return LOOPBACK.test(address) ? (target.vigil_node ?? address) : address;
}

/** OpenTelemetry's job is `namespace/service`, while its logs and spans name only the service. */
export const withoutNamespace = (job: string) => job.slice(job.indexOf('/') + 1);
