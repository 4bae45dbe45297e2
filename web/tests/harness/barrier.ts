// Waits until nodes have settled. Their side of the protocol is described in node/runtime/src/startup/test_barrier.rs.
import { expect } from '@playwright/test';
import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';

const PASSED = 'passed';
const TIME_LIMIT_MS = 60_000;
/** What a socket reports while its node starts, or restarts itself after a join. */
const RESTART_ERRORS = ['ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE'];

interface Identity {
  node: string;
  cluster: string;
}

export interface Participant {
  readonly name: string;
  readonly barrierSocket: string;
  /** Whether its process has announced its start, and has not ended. */
  readonly isRunning: boolean;
  /** Who it was when it last answered. */
  identity?: Identity;
  /** The cluster that it has joined. Until it has restarted, it still answers for its former one. */
  readonly joinedCluster?: string;
}

/** A node cannot take part yet. Unlike a node that takes too long, this is a reason to begin again. */
class Restarting extends Error {}

/**
 * Waits until the running nodes have met, know each other's releases and take the stopped ones for offline, until each
 * has what the others have, and until their workers have seen all that.
 */
export async function settle(nodes: readonly Participant[]): Promise<void> {
  // Longer than one attempt, whose error says what a node was waiting for.
  const options = { message: 'the nodes pass the barrier', timeout: 2 * TIME_LIMIT_MS, intervals: [20, 50, 100] };
  const pass = () => expect.poll(() => passTogether(nodes), options).toBe(PASSED);
  await pass();
  // What the workers have written in the first pass reaches the other members in the second.
  if (nodes.filter(({ isRunning }) => isRunning).length > 1) await pass();
}

/** Returns `PASSED`, or which node is restarting. */
async function passTogether(nodes: readonly Participant[]): Promise<string> {
  const stopped = nodes.flatMap(({ isRunning, identity }) => (identity && !isRunning ? [identity.node] : []));
  const connections = nodes.filter(({ isRunning }) => isRunning).map((node) => new Connection(node));
  try {
    const identities = await Promise.all(connections.map((connection) => connection.readGreeting()));
    const membersOf = ({ cluster }: Identity) => identities.filter((other) => other.cluster === cluster);
    await Promise.all(
      connections.map((connection, index) => {
        const running = membersOf(identities[index]).map(({ node }) => node);
        return connection.pass({ running, stopped });
      }),
    );
    return PASSED;
  } catch (error) {
    if (error instanceof Restarting) return error.message;
    throw error;
  } finally {
    for (const connection of connections) connection.close();
  }
}

class Connection {
  readonly #node: Participant;
  readonly #socket: Socket;
  readonly #lines: AsyncIterator<string>;
  #lastSaid = '';

  constructor(node: Participant) {
    this.#node = node;
    this.#socket = connect({ path: node.barrierSocket, signal: AbortSignal.timeout(TIME_LIMIT_MS) });
    this.#lines = createInterface(this.#socket)[Symbol.asyncIterator]();
  }

  async readGreeting(): Promise<Identity> {
    const identity: Identity = JSON.parse(await this.#readLine());
    const { name, joinedCluster = identity.cluster } = this.#node;
    if (identity.cluster !== joinedCluster) throw new Restarting(`${name} is still in its former cluster`);
    this.#node.identity = identity;
    return identity;
  }

  async pass(expectation: { running: string[]; stopped: string[] }): Promise<void> {
    this.#socket.write(`${JSON.stringify(expectation)}\n`);
    while (this.#lastSaid !== PASSED) this.#lastSaid = await this.#readLine();
  }

  close(): void {
    this.#socket.destroy();
  }

  async #readLine(): Promise<string> {
    const explain = (end: string) => `${this.#node.name} said "${this.#lastSaid}", and then: ${end}`;
    const line = await this.#lines.next().catch(({ code = '', message }: NodeJS.ErrnoException) => {
      if (RESTART_ERRORS.includes(code)) throw new Restarting(explain(message));
      throw new Error(explain(code === 'ABORT_ERR' ? `it did not pass within ${TIME_LIMIT_MS} ms` : message));
    });
    if (line.done) throw new Restarting(explain('it hung up'));
    return line.value;
  }
}
