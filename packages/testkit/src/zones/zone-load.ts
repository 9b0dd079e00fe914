// The load of the zone run and the drill: through every node, one client publishes to every queue and consumes from every queue.
// Consumers never acknowledge some of the messages, so that the queues have a backlog that a failover could lose.

import { Ledger } from '@warren/fakes/ledger'
import type { ConsumeMessage } from 'amqplib'
import { ClientState, pause, Session } from '../chaos/chaos-clients.ts'
import { open } from '../clients/index.ts'
import { type LocalNode, until } from '../nodes/index.ts'

const PACE_MS = 200
const RETRY_MS = 250
const CONNECT_MS = 2_000
const BODY_BYTES = 500
const UNACKED_ONE_IN = 4
const STREAM_PREFETCH = 1_000
const DRAIN_MS = 20_000

export interface LoadedQueue {
  readonly name: string
  readonly isStream: boolean
  /** Something else consumes the queue, such as a shovel. */
  readonly isPublishOnly?: boolean
}

interface Publish {
  readonly queue: string
  readonly via: LocalNode
  readonly publishedMs: number
  readonly deliveredVia: Set<LocalNode>
}

export class ZoneLoad {
  readonly ledger = new Ledger<Publish>()
  readonly #queues: readonly LoadedQueue[]
  readonly #sessions = new Set<Session>()
  readonly #paceMs: number
  #isStopped = false

  constructor(nodes: readonly LocalNode[], queues: readonly LoadedQueue[], paceMs = PACE_MS) {
    this.#queues = queues
    this.#paceMs = paceMs
    for (const node of nodes) void this.#run(node)
  }

  /** The queues that have not both confirmed and delivered, through `nodes`, a message published since `sinceMs`. */
  notServing(nodes: readonly LocalNode[], sinceMs: number): readonly string[] {
    const left = new Set(this.#queues.map(({ name }) => name))
    for (const { queue, via, publishedMs, isConfirmed, deliveredVia } of this.ledger.values()) {
      if (publishedMs < sinceMs || !isConfirmed || !nodes.includes(via)) continue
      if (nodes.some((node) => deliveredVia.has(node))) left.delete(queue)
    }
    return [...left]
  }

  stop(): void {
    this.#isStopped = true
    for (const session of this.#sessions) session.tearOff()
  }

  /** Reads all queues and streams from the start, after `stop`. Returns the confirmed messages that are missing. */
  async drain(node: LocalNode): Promise<readonly string[]> {
    const owed = new Set(this.ledger.owed().keys())
    const connection = await open(node.uri)
    const channel = await connection.createChannel()
    await channel.prefetch(STREAM_PREFETCH)
    const take = (message: ConsumeMessage | null): void => {
      if (message === null) return
      owed.delete(idOf(message))
      channel.ack(message)
    }
    for (const { name, isStream } of this.#queues) {
      await channel.consume(name, take, isStream ? { arguments: { 'x-stream-offset': 'first' } } : {})
    }
    // After a timeout the caller reports the missing messages.
    await until('every confirmed message is read', () => owed.size === 0, DRAIN_MS).catch(() => undefined)
    await channel.close()
    await connection.close()
    return [...owed]
  }

  async #run(node: LocalNode): Promise<void> {
    while (!this.#isStopped) {
      // A node in the zone that is cut off refuses and closes connections.
      const session = await Session.open(new ClientState(node), CONNECT_MS).catch(() => undefined)
      if (session !== undefined) {
        this.#sessions.add(session)
        await this.#use(session, node).catch(() => undefined)
        session.tearOff()
        this.#sessions.delete(session)
      }
      await pause(RETRY_MS)
    }
  }

  async #use(session: Session, node: LocalNode): Promise<void> {
    for (const queue of this.#queues) {
      if (queue.isPublishOnly === true) continue
      await session.channel.prefetch(queue.isStream ? STREAM_PREFETCH : 0)
      await session.channel.consume(queue.name, (message) => this.#delivered(session, node, queue, message))
    }
    while (!session.isBroken && !this.#isStopped) {
      for (const { name: queue } of this.#queues) {
        const id = `${this.ledger.size} ${queue}`
        const entry = this.ledger.add(id, { queue, via: node, publishedMs: performance.now(), deliveredVia: new Set() })
        const answered = (error: unknown): void => {
          entry.isConfirmed = error === null || error === undefined
        }
        const body = Buffer.from(id.padEnd(BODY_BYTES))
        session.try((channel) => channel.sendToQueue(queue, body, { persistent: true }, answered))
      }
      await pause(this.#paceMs)
    }
  }

  #delivered(session: Session, node: LocalNode, { isStream }: LoadedQueue, message: ConsumeMessage | null): void {
    if (message === null) {
      session.tearOff() // The broker cancelled the consumer.
      return
    }
    const entry = this.ledger.get(idOf(message))
    entry.deliveredVia.add(node)
    // A stream must keep every message.
    if (!isStream && Math.floor(entry.publishedMs) % UNACKED_ONE_IN === 0) return
    if (session.try((channel) => channel.ack(message)) && !isStream) entry.isSettled = true
  }
}

function idOf({ content }: ConsumeMessage): string {
  return content.toString().trimEnd()
}
