// A workload that runs beside the queue workload. Its clients run from the first round to the last, and choose a node
// at random for each connection, so that they also move between the sides of a partition.

import type { LedgerState } from '@warren/fakes/ledger'
import type { SeededRandom } from '@warren/kernel'
import { pause, type Session } from '../../chaos/chaos-clients.ts'
import type { LocalNode } from '../../nodes/index.ts'
import type { History } from '../histories/history.ts'
import { answered, closeSession, openSession } from './timed-session.ts'

/** Longer than the 15 s after which the broker itself reports a stream or queue without a leader. */
export const RESPONSE_MS = 20_000
const RETRY_MS = 300
const CONNECTION_MS_MIN = 1_000
const CONNECTION_MS_MORE = 12_000
export const CONNECTION_MS_MAX: number = CONNECTION_MS_MIN + CONNECTION_MS_MORE
const BETWEEN_BURSTS_MS = 300
const BURST_MAX = 4
const WINDOW = 30
const PARTITIONS = 3

export interface Workload {
  readonly name: string
  readonly history: History
  /** The guarantees of a merge also apply if a node that could have continued alone was declared down. */
  readonly assumesSplit?: boolean
  /** Declares the workload's objects and starts its clients. */
  start(): Promise<void>
  /** Adds the broker's stored state to the history, before a check. Rejects if it cannot be read. */
  readBack?(): Promise<void>
}

/** The clients of one workload. */
export class Clients {
  readonly nodes: readonly LocalNode[]
  readonly random: SeededRandom
  /** Publishers send new messages only while this is set. */
  isPublishing = false
  /** Consumers are slow or absent while this is set, so that the faults meet a backlog. */
  isPiling = false
  /** A fault is about to begin. Some clients then work at full speed, so that it interrupts operations in every phase. */
  isFaultNear = false
  isStopped = false
  /** The latest failure of a client, which may explain a workload that makes no progress. */
  lastError = 'none'
  /** The clients that have not succeeded since the last call of `expectProgress`. */
  readonly stalled = new Set<string>()
  readonly #watched: string[] = []

  constructor(nodes: readonly LocalNode[], random: SeededRandom) {
    this.nodes = nodes
    this.random = random
  }

  /** Registers a client that must succeed after each recovery. The client calls the result after each success. */
  watch(client: string): () => void {
    this.#watched.push(client)
    return () => void this.stalled.delete(client)
  }

  expectProgress(): void {
    for (const client of this.#watched) this.stalled.add(client)
  }

  /** Counts from 0, and wraps around. */
  node(index: number): LocalNode {
    return this.nodes[index % this.nodes.length] as LocalNode // Within bounds.
  }

  anyNode(): LocalNode {
    return this.node(this.random.below(this.nodes.length))
  }

  connectionMs(): number {
    return CONNECTION_MS_MIN + this.random.below(CONNECTION_MS_MORE)
  }

  /** Waits for a publisher's next turn, and returns the number of messages to publish. */
  async nextBurst(): Promise<number> {
    await pause(this.random.below(BETWEEN_BURSTS_MS))
    return this.isPublishing ? 1 + this.random.below(BURST_MAX) : 0
  }

  /** Runs one connection after another until the workload stops. `connection` should end once `isDue` is true. */
  repeat(connection: (node: LocalNode, isDue: () => boolean) => Promise<void>): void {
    const run = async (): Promise<void> => {
      while (!this.isStopped) {
        const node = this.anyNode()
        const endMs = performance.now() + this.connectionMs()
        try {
          await connection(node, () => this.isStopped || performance.now() > endMs)
        } catch (error) {
          this.lastError = `${node.name}: ${String(error)}`
          await pause(this.random.below(RETRY_MS))
        }
      }
    }
    void run()
  }

  /** As `repeat`, with an AMQP 0-9-1 connection. `isDue` is also true once the connection is broken. */
  repeatAmqp(use: (session: Session, isDue: () => boolean, node: LocalNode) => Promise<void>): void {
    this.repeat((node, isDue) => withSession(node, (session) => use(session, () => session.isBroken || isDue(), node)))
  }

  /** Starts a publisher of persistent messages with confirms. It never sends a message again. */
  publishAmqp(name: string, next: () => AmqpPublish): void {
    const succeeded = this.watch(name)
    this.repeatAmqp(async (session, isDue) => {
      const { channel } = session
      const returned = new Set<string>()
      channel.on('return', ({ content }) => returned.add(String(content)))
      let unconfirmed = 0
      while (!isDue() && unconfirmed < WINDOW) {
        for (let left = await this.nextBurst(); left > 0; left -= 1) {
          const { exchange, routingKey, headers, message } = next()
          const options = { persistent: true, mandatory: true, headers }
          unconfirmed += 1
          channel.publish(exchange, routingKey, Buffer.from(message.id), options, (error) => {
            unconfirmed -= 1
            message.isConfirmed = !error && !returned.has(message.id)
            if (message.isConfirmed) succeeded()
          })
        }
      }
      await answered('basic.publish', session, channel.waitForConfirms())
    })
  }
}

interface AmqpPublish {
  readonly exchange: string
  readonly routingKey: string
  readonly headers?: object
  readonly message: LedgerState & { readonly id: string }
}

export async function withSession(node: LocalNode, use: (session: Session) => Promise<unknown>): Promise<void> {
  const session = await openSession(node)
  await use(session).finally(() => closeSession(session))
}

/** Declares a durable queue or stream with its leader on `node`. */
export function declareQueue(node: LocalNode, name: string, settings: object = {}): Promise<void> {
  return withSession(node, ({ channel }) => channel.assertQueue(name, { durable: true, arguments: settings }))
}

/** Declares a super stream whose partitions are led by different nodes, and returns their names. */
export async function declareSuperStream(clients: Clients, name: string): Promise<string[]> {
  const partitions = Array.from({ length: PARTITIONS }, (_, i) => `${name}-${i}`)
  for (const [i, partition] of partitions.entries()) {
    await withSession(clients.node(i), async ({ channel }) => {
      await channel.assertExchange(name, 'direct', { arguments: { 'x-super-stream': true } })
      await channel.assertQueue(partition, { arguments: { 'x-queue-type': 'stream' } })
      await channel.bindQueue(partition, name, String(i), { 'x-stream-partition-order': i })
    })
  }
  return partitions
}

export async function waitUntil(isDone: () => boolean): Promise<void> {
  while (!isDone()) await pause(50)
}
