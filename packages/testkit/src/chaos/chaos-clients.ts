// The clients of a chaos run. They publish, consume, settle in every way, disconnect and reconnect until they are
// stopped.
import type { Socket } from 'node:net'
import type { SeededRandom } from '@warren/kernel'
import {
  type ChannelModel,
  type ConfirmChannel,
  type ConsumeMessage,
  connect,
  type GetMessage,
  type Message,
} from 'amqplib'
import type { LocalNode } from '../nodes/index.ts'
import type { ChaosLedger, ConsumerLife, LedgerMessage, Publish } from './chaos-ledger.ts'

const WINDOW = 60
const RETRY_MS = 250
const CONNECT_MS = 60_000
const LARGE_BYTES = 150_000
const BARRIER_EVERY_MS = 200

export interface ClientOptions {
  readonly name: string
  /** The nodes that the client chooses from for each connection. */
  readonly nodes: readonly LocalNode[]
  readonly ledger: ChaosLedger
  readonly random: SeededRandom
  readonly queues: readonly string[]
  /** A fanout exchange and the queues that are bound to it. */
  readonly fanout: { readonly exchange: string; readonly queues: readonly string[] }
}

export const pause = (timeMs: number): Promise<void> => new Promise((wake) => setTimeout(wake, timeMs))

/** The part of a node that a client needs. */
export interface ClientNode {
  readonly name: string
  readonly uri: string
}

/** Records the operation that a client is waiting for, so that stuck clients can be detected. */
export class ClientState<Node extends ClientNode = LocalNode> {
  node: Node
  isStopping = false
  waitingFor = ''
  sinceMs: number | undefined = undefined

  constructor(node: Node) {
    this.node = node
  }

  async wait<Value>(what: string, answer: Promise<Value>): Promise<Value> {
    this.sinceMs = performance.now()
    this.waitingFor = what
    try {
      return await answer
    } finally {
      this.sinceMs = undefined
    }
  }
}

export interface ChaosClient {
  readonly name: string
  readonly state: ClientState
  /** Opens one connection after another until the client is stopped. */
  run(): Promise<void>
}

/** A connection with a confirm channel. If either closes, the session is broken. */
export class Session {
  readonly connection: ChannelModel
  readonly channel: ConfirmChannel
  readonly broken: Promise<void>
  isBroken = false
  #broke: () => void = () => {}

  constructor(connection: ChannelModel, channel: ConfirmChannel) {
    this.connection = connection
    this.channel = channel
    this.broken = new Promise((resolve) => {
      this.#broke = resolve
    })
    connection.on('error', () => undefined) // 'close' follows.
    connection.on('close', () => this.#end())
    channel.on('error', () => undefined)
    channel.on('close', () => this.#end())
  }

  static async open(state: ClientState<ClientNode>, timeoutMs = CONNECT_MS): Promise<Session> {
    const connection = await state.wait('connect', connect(state.node.uri, { noDelay: true, timeout: timeoutMs }))
    // This covers the time until the session listens. Opening the channel rejects on an error.
    connection.on('error', () => undefined)
    return new Session(connection, await state.wait('channel.open', connection.createConfirmChannel()))
  }

  /** Returns false if the connection is closing: amqplib throws before it emits 'close'. */
  try(send: (channel: ConfirmChannel) => void): boolean {
    if (this.isBroken) return false
    try {
      send(this.channel)
      return true
    } catch {
      this.isBroken = true
      return false
    }
  }

  /** Destroys the socket without a close handshake. */
  tearOff(): void {
    this.#end()
    const { connection } = this.connection
    // amqplib's types do not declare its socket.
    ;(connection as unknown as { readonly stream: Socket }).stream.destroy(new Error('torn off'))
  }

  async close(state: ClientState<ClientNode>): Promise<void> {
    this.isBroken = true
    // The connection is already broken.
    await state.wait('close', Promise.race([this.broken, this.connection.close()])).catch(() => undefined)
  }

  #end(): void {
    this.isBroken = true
    this.#broke()
  }
}

/** Connects and runs the client until it is stopped, and reconnects after every failure. */
export async function runLives(state: ClientState, nodes: readonly LocalNode[], random: SeededRandom, live: Life) {
  while (!state.isStopping) {
    state.node = nodes[random.below(nodes.length)] as LocalNode // There is at least one.
    let session: Session | undefined
    try {
      session = await Session.open(state)
      await live(session)
    } catch {
      await pause(RETRY_MS) // The node or a queue's leader is down.
    }
    if (session !== undefined) await session.close(state)
  }
}
type Life = (session: Session) => Promise<void>

/** Publishes to any of its queues with a window of unconfirmed messages. */
export class ChaosPublisher implements ChaosClient {
  readonly name: string
  readonly state: ClientState
  readonly #options: ClientOptions
  readonly #outstanding = new Map<Publish, number>()
  #wake: () => void = () => {}

  constructor(options: ClientOptions) {
    this.#options = options
    this.name = options.name
    this.state = new ClientState(options.nodes[0] as LocalNode) // There is at least one.
  }

  run(): Promise<void> {
    const { nodes, random } = this.#options
    return runLives(this.state, nodes, random, (session) => this.#live(session))
  }

  async #live(session: Session): Promise<void> {
    const { ledger, random } = this.#options
    this.#outstanding.clear()
    const life = ledger.beginLife()
    let left = 50 + random.below(4_000)
    while (!this.state.isStopping && !session.isBroken && left > 0) {
      for (let burst = 1 + random.below(30); burst > 0; burst -= 1) this.#publish(session, life)
      left -= 15
      if (this.#outstanding.size >= WINDOW) await this.#drained(session, WINDOW / 2)
      await pause(random.below(30))
    }
    // Half of the connections end without waiting for outstanding confirms.
    const ending = random.below(4)
    if (this.state.isStopping || ending < 2) await this.#drained(session, 0)
    else if (ending === 2) session.tearOff()
  }

  #publish(session: Session, life: number): void {
    if (session.isBroken) return
    const { ledger, random, queues, fanout } = this.#options
    const queue = queues[random.below(queues.length)] as string // Within bounds.
    const isFanout = random.below(5) === 0
    const persistent = random.below(10) > 0
    const bytes = random.below(200) === 0 ? random.below(LARGE_BYTES) : 20 + random.below(400)
    const publish = ledger.publish(life, isFanout ? fanout.queues : [queue], persistent, bytes)
    const answered = (error: unknown): void => {
      ledger.answered(publish, error)
      this.#outstanding.delete(publish)
      this.#wake()
    }
    this.#outstanding.set(publish, performance.now())
    const exchange = isFanout ? fanout.exchange : ''
    session.try((channel) => channel.publish(exchange, queue, publish.body, { persistent }, answered))
  }

  async #drained(session: Session, size: number): Promise<void> {
    while (this.#outstanding.size > size && !session.isBroken) {
      const answered = new Promise<void>((resolve) => {
        this.#wake = resolve
      })
      const wait = this.state.wait('a confirm', Promise.race([session.broken, answered]))
      for (const oldestMs of this.#outstanding.values()) {
        this.state.sinceMs = oldestMs
        break
      }
      await wait
    }
  }
}

interface UnackedMessage {
  readonly message: LedgerMessage
  readonly raw: Message
  readonly consumer: ConsumerLife
  readonly deliveredMs: number
}
/** The unacked messages of a channel by delivery tag. The channel may have had several consumers. */
type UnackedMessages = Map<number, UnackedMessage>

/** Consumes one of its queues with manual acknowledgements until it disconnects. */
export class ChaosConsumer implements ChaosClient {
  readonly name: string
  readonly state: ClientState
  readonly #options: ClientOptions
  readonly #isOrdered: boolean
  #serial = 0

  /** With `isOrdered` it is the only consumer of its queue and acknowledges every message. */
  constructor(options: ClientOptions, isOrdered: boolean) {
    this.#options = options
    this.#isOrdered = isOrdered
    this.name = options.name
    this.state = new ClientState(options.nodes[0] as LocalNode) // There is at least one.
  }

  run(): Promise<void> {
    const { nodes, random } = this.#options
    return runLives(this.state, nodes, random, (session) => this.#live(session))
  }

  async #live(session: Session): Promise<void> {
    const { random, queues } = this.#options
    const queue = queues[random.below(queues.length)] as string // Within bounds.
    const prefetch = [1, 5, 50, 300, 0][random.below(5)] as number // Within bounds.
    if (prefetch > 0) await this.state.wait('basic.qos', session.channel.prefetch(prefetch))
    const unacked: UnackedMessages = new Map()
    for (let turns = 1 + random.below(3); turns > 0 && !this.state.isStopping && !session.isBroken; turns -= 1) {
      if (!this.#isOrdered && random.below(6) === 0) await this.#get(session, queue, unacked)
      else await this.#consume(session, queue, prefetch, unacked)
    }
    if (!this.#isOrdered && random.below(4) === 0) session.tearOff()
  }

  /** Sends a series of basic.get. */
  async #get(session: Session, queue: string, unacked: UnackedMessages): Promise<void> {
    const { ledger, random } = this.#options
    const settling = new Settling({ session, life: this.#begin(queue), ledger, random, unacked })
    settling.isActive = false // No cancel reports when a fetched message is requeued, so a barrier would prove nothing.
    for (let left = random.below(200); left > 0 && !session.isBroken && !this.state.isStopping; left -= 1) {
      const got = await this.state.wait('basic.get', Promise.race([session.channel.get(queue), session.broken]))
      if (got === undefined) return
      if (got === false) await pause(RETRY_MS)
      else settling.take(got)
    }
  }

  #begin(queue: string): ConsumerLife {
    this.#serial += 1
    const name = `${this.name}.${this.#serial}@${this.state.node.name}`
    return { name, queue, sinceMs: performance.now(), isOrdered: this.#isOrdered, highest: new Map() }
  }

  /** Runs one consumer from basic.consume until it ends for any reason. */
  async #consume(session: Session, queue: string, prefetch: number, unacked: UnackedMessages): Promise<void> {
    const { ledger, random } = this.#options
    const life = this.#begin(queue)
    const { name } = life
    const settling = new Settling({ session, life, ledger, random, unacked })
    const { channel } = session
    const consumed = channel.consume(queue, (raw) => settling.take(raw), { consumerTag: name })
    await this.state.wait('basic.consume', Promise.race([consumed, session.broken]))
    const endMs = performance.now() + random.below(4_000)
    while (performance.now() < endMs && settling.isActive && !session.isBroken && !this.state.isStopping) {
      await Promise.race([pause(BARRIER_EVERY_MS), session.broken])
      await settling.barrier(this.state, prefetch)
    }
    if (session.isBroken) return
    if (settling.isActive) {
      settling.isActive = false
      await this.state.wait('basic.cancel', Promise.race([channel.cancel(name), session.broken]))
    }
    // Some messages are settled after the cancel, the others return when the channel is closed.
    if (!session.isBroken && (this.#isOrdered || random.below(2) === 0)) settling.ackAll()
  }
}

interface SettlingOptions {
  readonly session: Session
  readonly life: ConsumerLife
  readonly ledger: ChaosLedger
  readonly random: SeededRandom
  readonly unacked: UnackedMessages
}

/** Settles the unacked messages of one consumer. */
class Settling {
  isActive = true
  readonly #session: Session
  readonly #life: ConsumerLife
  readonly #ledger: ChaosLedger
  readonly #random: SeededRandom
  readonly #unacked: UnackedMessages
  /** Settled since the last barrier. */
  #settled: UnackedMessage[] = []
  readonly #publishing: number

  constructor(options: SettlingOptions) {
    this.#session = options.session
    this.#life = options.life
    this.#ledger = options.ledger
    this.#random = options.random
    this.#unacked = options.unacked
    this.#publishing = options.ledger.beginLife()
  }

  take(raw: ConsumeMessage | GetMessage | null): void {
    if (raw === null) {
      this.isActive = false // Cancelled by the broker: the queue or its node is gone.
      return
    }
    const message = this.#ledger.delivered(raw.content, raw.fields.redelivered, this.#life)
    if (message === undefined || this.#session.isBroken) return
    this.#unacked.set(raw.fields.deliveryTag, { message, raw, consumer: this.#life, deliveredMs: performance.now() })
    const dice = this.#random.below(100)
    if (dice < 60) this.#settle(raw.fields.deliveryTag)
    else if (dice < 70) this.#settleUpTo(raw.fields.deliveryTag)
    else setTimeout(() => this.#settle(raw.fields.deliveryTag), this.#random.below(150))
  }

  ackAll(): void {
    for (const tag of [...this.#unacked.keys()]) this.#settle(tag)
  }

  /**
   * Makes sure that all earlier settlements are on the disk of the queue's node. A round trip sends the settlements
   * first, and a confirmed publish to the same queue follows. That proves nothing if the connection to the leader
   * has broken since the delivery, which a consumer does not notice because it resumes.
   */
  async barrier(state: ClientState, prefetch: number): Promise<void> {
    if (!this.isActive || this.#session.isBroken) return
    const settled = this.#settled
    this.#settled = []
    const { channel, broken } = this.#session
    await state.wait('basic.qos', Promise.race([channel.prefetch(prefetch), broken]))
    if (!this.isActive || this.#session.isBroken) return
    const publish = this.#ledger.publish(this.#publishing, [this.#life.queue], true, 30)
    const confirmed = new Promise<boolean>((resolve) => {
      const answered = (error: unknown): void => resolve(this.#ledger.answered(publish, error) && this.isActive)
      const wasSent = this.#session.try(() =>
        channel.sendToQueue(this.#life.queue, publish.body, { persistent: true }, answered),
      )
      if (!wasSent) resolve(false)
    })
    const isDurable = await state.wait('a confirm', Promise.race([confirmed, broken.then(() => false)]))
    const sinceMs = this.#ledger.faults.undisturbedSinceMs(state.node.name, this.#life.queue)
    const covered = settled.filter(({ deliveredMs }) => deliveredMs >= sinceMs)
    if (isDurable) this.#ledger.settledForGood(covered.map(({ message }) => message))
  }

  #settle(tag: number): void {
    const unacked = this.#unacked.get(tag)
    if (unacked === undefined || this.#session.isBroken) return
    this.#unacked.delete(tag)
    const dice = this.#life.isOrdered ? 100 : this.#random.below(100)
    const wasSent = this.#session.try((channel) => {
      if (dice < 6) channel.nack(unacked.raw, false, true)
      else if (dice < 9) channel.reject(unacked.raw, false)
      else channel.ack(unacked.raw)
    })
    if (wasSent && dice >= 6) this.#settledNow(unacked)
  }

  #settleUpTo(tag: number): void {
    const unacked = this.#unacked.get(tag)
    if (unacked === undefined || !this.#session.try((channel) => channel.ack(unacked.raw, true))) return
    for (const [earlierTag, earlier] of this.#unacked) {
      if (earlierTag > tag) continue
      this.#unacked.delete(earlierTag)
      this.#settledNow(earlier)
    }
  }

  /** A message of an earlier consumer may have been requeued, so the barrier does not cover it. */
  #settledNow(unacked: UnackedMessage): void {
    unacked.message.isSettled = true
    if (unacked.consumer === this.#life) this.#settled.push(unacked)
  }
}
