// Cluster members as the API reports them, and how their state is presented.
import type * as Api from '#lib/api/types.ts';
import { plural } from '#lib/format.ts';
import type { Tone } from '#lib/ui/index.ts';

export type Peer = Api.PeerStatus;

export type LogLag = Api.LogLag;

export type Cluster = Api.ClusterStatus;

type Appearance = { label: string; tone: Tone; mark: 'self' | 'ok' | 'behind' | 'missing' };

const STATES: Record<string, Appearance> = {
  'this node': { label: 'This node', tone: 'good', mark: 'self' },
  'in step': { label: 'In sync', tone: 'good', mark: 'ok' },
  'catching up': { label: 'Receiving', tone: 'warn', mark: 'behind' },
  behind: { label: 'Behind', tone: 'warn', mark: 'behind' },
  connecting: { label: 'Connecting', tone: 'warn', mark: 'missing' },
  offline: { label: 'Offline', tone: 'bad', mark: 'missing' },
  removed: { label: 'Removed', tone: 'neutral', mark: 'ok' },
};

export const appearance = (peer: Peer): Appearance =>
  STATES[peer.state] ?? { label: peer.state, tone: 'neutral', mark: 'ok' };

export const isUnreachable = (peer: Peer) => appearance(peer).mark === 'missing';

/** Peers are addressed by key: names can change, and a pending node chooses its own. */
export const peerPath = (peer: Peer, action = '') => `/v1/peers/${peer.node}${action && `/${action}`}`;

/** The node multiplies missing blocks of every class by the average block size, so these are not log events. */
export function formatLag(peer: Peer, records: number | null): string {
  if (peer.state === 'this node' || peer.state === 'removed') return '–';
  if (records) return `≈ ${plural(records, 'record')}`;
  return records === null || isUnreachable(peer) ? 'unknown' : '0';
}

/** One line on the whole cluster. */
export function summarize(members: Peer[]): { tone: Tone; headline: string; detail: string } {
  const subject = (peers: Peer[]) => (peers.length === 1 ? `${peers[0]?.name} is` : `${peers.length} nodes are`);
  const unreachable = members.filter(isUnreachable);
  const lagging = members.filter((peer) => appearance(peer).mark === 'behind');
  if (unreachable.length > 0) {
    const detail = 'Searches still work, but may lack events written there since the last contact.';
    return { tone: 'warn', headline: `${subject(unreachable)} unreachable`, detail };
  }
  if (lagging.length > 0) return { tone: 'warn', headline: `${subject(lagging)} syncing`, detail: '' };
  if (members.length > 1) return { tone: 'good', headline: `All ${members.length} nodes are in sync`, detail: '' };
  return { tone: 'neutral', headline: 'Single node', detail: 'Invite a node to keep a second copy of your events.' };
}
