// The rows of the tables below the service map, each with the searches for its traces.
import type { Params } from '#lib/nav.ts';
import type { Requests, ServiceMap } from './api';
import { SERVICE, toTraceql } from './filter';

export interface RequestRow extends Requests {
  /** The service, or the caller. */
  service: string;
  /** The operation, or the service that is called. */
  subject?: string;
  /** The kind of span or of connection. */
  kind?: string;
  search(status?: 'error'): Params;
}

export function serviceRows(map: ServiceMap): RequestRow[] {
  return map.services.map((row) => ({ ...row, search: (status) => ({ service: row.service, status }) }));
}

/** Those of the `chosen` service, or of all. */
export function operationRows(map: ServiceMap, chosen: string): RequestRow[] {
  return map.operations
    .filter(({ service }) => !chosen || service === chosen)
    .map((row) => ({
      ...row,
      subject: row.name,
      kind: row.kind === 'unspecified' ? undefined : row.kind,
      // No span has the name under which several were merged.
      search: (status) => ({ service: row.service, operation: row.merged ? undefined : row.name, status }),
    }));
}

/** Those from and to the `chosen` service, or all. */
export function callRows(map: ServiceMap, chosen: string): RequestRow[] {
  const senders = new Set(map.services.map(({ service }) => service));
  return map.edges
    .filter(({ client, server }) => !chosen || client === chosen || server === chosen)
    .map((row) => ({
      ...row,
      service: row.client,
      subject: row.server,
      kind: row.connection_type.replace('_', ' '),
      // A database or a bare address has no spans to search for.
      search: (status) =>
        senders.has(row.server) ? { q: callQuery(row.client, row.server, status) } : { service: row.client, status },
    }));
}

/** A call has failed if either side says so. One without an answer is found whichever server it was meant for. */
function callQuery(client: string, server: string, status?: 'error'): string {
  const call = (clientStatus?: string, serverStatus?: string) =>
    `${toTraceql({ service: client, status: clientStatus })} > ${toTraceql({ service: server, status: serverStatus })}`;
  const failedSender = `{ ${SERVICE} = ${JSON.stringify(client)} && status = error && (kind = client || kind = producer) }`;
  const unanswered = `{ ${SERVICE} != ${JSON.stringify(client)} } !< ${failedSender}`;
  return status ? `(${call(status, undefined)}) || (${call(undefined, status)}) || (${unanswered})` : call();
}
