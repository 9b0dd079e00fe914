/** A `SteppedCluster` with AMQP 0-9-1 clients, users and a check of the memory accounts. */
import type { BackendStep } from '@warren/auth'
import type { Span } from '@warren/broker'
import { MemoryDisk } from '@warren/fakes'
import type { UserName, VhostName } from '@warren/kernel'
import { decompress } from '@warren/platform'
import { type BrokerConfig, DEFAULT_BROKER_CONFIG } from '../../session/src/node/broker-config.ts'
import { SteppedCluster, type SteppedNode } from '../../sim/test-support/stepped-cluster.ts'
import { AMQP_0_9_1 } from '../src/index.ts'
import { TestClient } from './test-client.ts'
import { TestTransport } from './test-transport.ts'

export type BrokerNode = SteppedNode

export class BrokerCluster extends SteppedCluster {
  /** The spans of traced queues on all nodes, in the order in which they ended. */
  readonly spans: (Span & { readonly node: string })[] = []
  readonly #clients: TestClient[] = []

  /** As many nodes as names, all connected; user `guest` with password `guest`. */
  static async open(
    names: readonly string[] = ['a'],
    config: Partial<BrokerConfig> = {},
    backends?: readonly BackendStep[],
  ): Promise<BrokerCluster> {
    const cluster: BrokerCluster = new BrokerCluster({
      broker: (node) => ({
        config: { ...DEFAULT_BROKER_CONFIG, ...config },
        backends,
        decompress,
        spans: { take: (span) => void cluster.spans.push({ ...span, node }), lost: () => undefined },
      }),
    })
    await cluster.form(names)
    return cluster
  }

  /** Stops a node, gracefully unless `isKilled`, and starts it again on the same disk. */
  async restart(name = 'a', isKilled = false): Promise<void> {
    if (isKilled) {
      const disk = new MemoryDisk()
      for (const [file, bytes] of this.node(name).disk.files) disk.files.set(file, Buffer.from(bytes))
      await this.reboot(name, disk)
    } else {
      await this.stopApp(name)
      await this.startApp(name)
    }
    await this.quiet()
  }

  /** A TCP connection, nothing sent yet. */
  connect(name = 'a', peerHost?: string): TestClient {
    const transport = new TestTransport(this.time, peerHost)
    const client = new TestClient(this, AMQP_0_9_1.accept(transport, this.node(name).broker), transport)
    this.#clients.push(client)
    return client
  }

  /** A connection that is open, as guest in `/`. */
  async open(name = 'a', options: Parameters<TestClient['logIn']>[0] = {}): Promise<TestClient> {
    const client = this.connect(name)
    await client.logIn(options)
    return client
  }

  /** A user with the password that is its name; without permissions in `/` it has none at all. */
  async addUser(name: string, permissions?: { configure: string; write: string; read: string }): Promise<void> {
    const user = name as UserName
    await this.commit({ kind: 'addUser', name: user, passwordHash: name, tags: [] })
    if (permissions !== undefined) {
      await this.commit({ kind: 'setPermissions', user, vhost: '/' as VhostName, ...permissions })
    }
  }

  override async quiet(): Promise<void> {
    await super.quiet()
    for (const client of this.#clients) client.read()
    for (const node of this.nodes) checkAccounts(node)
  }
}

/** A closed connection has released all that it charged, and a node without connections holds none of their memory. */
function checkAccounts({ id, broker }: BrokerNode): void {
  const { leakedBytes, shares } = broker.memory
  if (leakedBytes !== 0) throw new Error(`closed connections of node ${id} have not released ${leakedBytes} bytes`)
  for (const { use, bytes } of broker.memory.facts())
    if (bytes < 0) throw new Error(`node ${id} has released ${-bytes} bytes of ${use} too many`)
  if (broker.connectionCount === 0 && shares.output.bytes !== 0)
    throw new Error(`node ${id} has no connection, but ${shares.output.bytes} bytes of output`)
}
