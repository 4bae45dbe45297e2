// A real node in a temporary directory, on free loopback ports.
import { expect, type Page } from '@playwright/test';
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { JoinStatus } from '../../src/lib/api/types';
import { settle, type Participant } from './barrier';

export const BINARY = resolve(process.env.VIGIL_BIN ?? join(import.meta.dirname, '../../../target/debug/vigil'));

export interface User {
  name: string;
  password: string;
}

export const ADMIN: User = { name: 'admin', password: 'plum-kettle-orbit-47' };

export interface NodeOptions {
  name?: string;
  /** The text of `vigil.yaml`, or a function of the node's HTTP port. With `null` there is no file. */
  config?: null | string | ((port: number) => string);
  /** Creates the user `ADMIN`. Without it the node needs no sign-in. */
  admin?: boolean;
  /** Further arguments of `vigil up`. */
  args?: string[];
}

// Below the range from which the system picks, so that no other socket takes a port while its node restarts.
// tests/src/ports.rs lists the ranges of the other tests.
const FIRST_PORT = 22_000;
const PORTS_PER_WORKER = 500;
const WORKERS_MAX = 8;
let portsTried = 0;

/** Returns a port of this worker's range. The next one is left for a node's bulk lane. */
export async function freePort(): Promise<number> {
  const worker = Number(process.env.TEST_PARALLEL_INDEX ?? 0) % WORKERS_MAX;
  for (let attempt = 0; attempt < PORTS_PER_WORKER; attempt++) {
    const port = FIRST_PORT + worker * PORTS_PER_WORKER + ((2 * portsTried++) % PORTS_PER_WORKER);
    if (await isFree(port)) return port;
  }
  throw new Error('no port is free');
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, '127.0.0.1');
  try {
    await once(server, 'listening');
  } catch {
    return false;
  }
  await once(server.close(), 'close');
  return true;
}

export class VigilNode implements Participant {
  readonly directory = mkdtempSync(join(tmpdir(), 'vigil-web-'));
  readonly configPath = join(this.directory, 'vigil.yaml');
  readonly barrierSocket = join(this.directory, 'barrier');
  isRunning = false;
  identity: Participant['identity'];
  joinedCluster?: string;
  /** What the node wrote to stderr. */
  log = '';
  /** The bearer token of `api`. If there is none and one is needed, `api` signs in as `ADMIN`. */
  token?: string;
  /** Lets a browser on another machine set the node up. */
  setupCode?: string;
  #http = '';
  #listen = '';
  #args: string[] = [];
  #process?: ChildProcess;

  constructor(
    readonly name: string,
    private readonly group: Nodes,
  ) {}

  get url(): string {
    return `http://${this.#http}`;
  }

  async start({ config = '', admin = false, args = [] }: NodeOptions): Promise<this> {
    this.#args = args;
    // Not port 0: a node restarts itself when it joins a cluster, and must keep its address.
    const port = await freePort();
    this.#http = `127.0.0.1:${port}`;
    this.#listen = `127.0.0.1:${await freePort()}`;
    if (config !== null) writeFileSync(this.configPath, typeof config === 'string' ? config : config(port));
    await this.restart();
    if (admin) await this.createAdmin();
    return this;
  }

  /** Starts the node again with the same data and ports, and waits until the nodes have settled. */
  async restart(): Promise<void> {
    await this.#end('SIGTERM');
    const { PATH, VIGIL_UI_DIR } = process.env;
    const env = { PATH, HOME: this.directory, VIGIL_UI_DIR: VIGIL_UI_DIR && resolve(VIGIL_UI_DIR) };
    const options = {
      'data-dir': 'data',
      ...(existsSync(this.configPath) && { config: this.configPath }),
      name: this.name,
      http: this.#http,
      listen: this.#listen,
      'test-barrier': this.barrierSocket,
    };
    const args = ['up', '--json', ...Object.entries(options).map(([name, value]) => `--${name}=${value}`)];
    const child = (this.#process = spawn(BINARY, [...args, ...this.#args], { cwd: this.directory, env }));
    child.stderr.on('data', (chunk) => (this.log += chunk));
    child.once('exit', () => (this.isRunning = false));
    const line = await new Promise<string>((started, failed) => {
      createInterface(child.stdout).once('line', started);
      child.once('error', failed).once('close', () => failed(new Error(`${this.name} did not start:\n${this.log}`)));
    });
    ({ http: this.#http, listen: this.#listen, setup_code: this.setupCode } = JSON.parse(line));
    this.isRunning = true;
    await this.group.settle();
  }

  /** Stops the node gracefully, and waits until the others have settled without it. */
  async stop(): Promise<void> {
    await this.#end('SIGTERM');
    await this.group.settle();
  }

  /** Does not wait for the others, which notice only after a timeout. */
  async kill(): Promise<void> {
    await this.#end('SIGKILL');
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    if (this.#process?.kill(signal)) await once(this.#process, 'exit');
  }

  async remove(): Promise<void> {
    await this.kill();
    rmSync(this.directory, { recursive: true, force: true });
  }

  /** Calls the API as an administrator and throws unless it succeeds. A string body is sent as it is. */
  async api<T = unknown>(method: string, path: string, body?: unknown): Promise<T> {
    const isRaw = body === undefined || typeof body === 'string';
    const headers = new Headers(isRaw ? {} : { 'Content-Type': 'application/json' });
    if (this.token) headers.set('Authorization', `Bearer ${this.token}`);
    const response = await fetch(this.url + path, { method, headers, body: isRaw ? body : JSON.stringify(body) });
    const text = await response.text();
    if (response.status === 401 && !this.token && path !== '/v1/auth/login') {
      this.token = (await this.api<{ session: string }>('POST', '/v1/auth/login', ADMIN)).session;
      return this.api(method, path, body);
    }
    if (!response.ok) throw new Error(`${method} ${path} on ${this.name}: ${response.status} ${text}`);
    return JSON.parse(text || 'null');
  }

  async ingest(events: object[]): Promise<void> {
    await this.api('POST', '/v1/ingest?seal=now', events);
  }

  async createAdmin(): Promise<void> {
    await this.api('POST', '/v1/auth/setup', ADMIN);
  }

  async createUser(name: string, role: string, extra: object = {}): Promise<User> {
    await this.api('POST', '/v1/users', { name, role, ...extra });
    const { invitation } = await this.api<{ invitation: string }>('POST', `/v1/users/${name}/invitation`, {});
    await this.api('POST', '/v1/auth/accept', { invitation, password: ADMIN.password });
    return { name, password: ADMIN.password };
  }

  /** Gives the page's browser a session, without the sign-in form. */
  async signIn(page: Page, user = ADMIN): Promise<void> {
    await expect(await page.request.post(`${this.url}/v1/auth/login`, { data: { ...user, cookie: true } })).toBeOK();
  }

  /** Ends the session of the page's browser behind the page's back. */
  async signOut(page: Page): Promise<void> {
    const csrf = (await page.context().cookies()).find(({ name }) => name === 'vigil-csrf')?.value ?? '';
    await expect(await page.request.post(`${this.url}/v1/auth/logout`, { headers: { 'X-Vigil-CSRF': csrf } })).toBeOK();
  }

  /** Joins the cluster of `member`, and waits until the nodes have settled. */
  async join(member: VigilNode): Promise<void> {
    await this.joinBy((await member.api<{ ticket: string }>('POST', '/v1/invites', {})).ticket);
  }

  /** Like `join`, with a ticket or with the address of a member that has approved this node. */
  async joinBy(target: string): Promise<void> {
    await expect.poll(() => this.#tryJoining(target), { timeout: 120_000 }).toBe('joined');
    await this.group.settle();
  }

  async #tryJoining(target: string): Promise<string> {
    try {
      const { state, cluster } = await this.api<JoinStatus>('POST', '/v1/join', { target });
      this.joinedCluster = cluster;
      return state;
    } catch (error) {
      // On a busy machine, the inviter may not answer in time.
      if (String(error).includes('"unreachable"')) return String(error);
      throw error;
    }
  }
}

/** Starts nodes and removes them all in the end. */
export class Nodes {
  #all: VigilNode[] = [];

  start(options: NodeOptions = {}): Promise<VigilNode> {
    const node = new VigilNode(options.name ?? `site-${String.fromCharCode(97 + this.#all.length)}`, this);
    this.#all.push(node);
    return node.start(options);
  }

  /** Nodes `site-a`, `site-b`, … that have joined each other. */
  async cluster(size: number, { config, args, admin = false }: NodeOptions = {}): Promise<VigilNode[]> {
    const names = Array.from({ length: size }, (_, index) => `site-${String.fromCharCode(97 + index)}`);
    const [first, ...others] = await Promise.all(names.map((name) => this.start({ name, config, args })));
    await Promise.all(others.map((node) => node.join(first)));
    if (admin) {
      await first.createAdmin();
      await this.settle();
      for (const node of others) node.token = first.token;
    }
    return [first, ...others];
  }

  /** Waits until the nodes have settled. Call it between a write to one node and a read from another. */
  settle(): Promise<void> {
    return settle(this.#all);
  }

  async remove(): Promise<void> {
    await Promise.all(this.#all.map((node) => node.remove()));
  }
}
