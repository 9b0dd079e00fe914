// The clients of the queue workload: on each node one that enqueues with confirms, and two that dequeue with
// acknowledgements, by basic.consume and by basic.get. An operation that is not answered in time ends its connection.
import type { SeededRandom } from '@warren/kernel'
import type { ConsumeMessage, GetMessage } from 'amqplib'
import { type ClientNode, ClientState, pause, type Session } from '../chaos/chaos-clients.ts'
import { Successes } from '../network/service-probe.ts'
import type { Enqueued, QueueLedger, Stream } from './queue-ledger.ts'
import { answered, closeSession, OPERATION_MS, openSession } from './workloads/timed-session.ts'

const RETRY_MS = 100
const WINDOW = 100
const BETWEEN_ENQUEUES_MS = 60
const BETWEEN_GETS_MS = 60
const ACK_LATER_MS = 60
/** The consumers' pace while a backlog builds up. */
const BURST = 4
const ACK_MUCH_LATER_MS = 1_200
const PREFETCH = 20
const CONSUMER_MS = 6_000
const BODY_BYTES = 250

interface QueueClientOptions {
  readonly node: ClientNode
  readonly queues: readonly string[]
  readonly ledger: QueueLedger
  readonly random: SeededRandom
  readonly service: Service
  /** More is enqueued than dequeued, so that mirrors have a backlog to synchronise. */
  readonly isPiling: boolean
}

/** The times of the successful operations of one node's clients, by queue. */
export class Service {
  readonly enqueues: ReadonlyMap<string, Successes>
  readonly dequeues: ReadonlyMap<string, Successes>

  constructor(queues: readonly string[]) {
    this.enqueues = new Map(queues.map((queue) => [queue, new Successes()]))
    this.dequeues = new Map(queues.map((queue) => [queue, new Successes()]))
  }

  /** Whether all queues could be used from this node after `sinceMs`. */
  isUsedSince(sinceMs: number): boolean {
    return [this.enqueues, this.dequeues].every((of) => [...of.values()].every(({ lastMs }) => lastMs >= sinceMs))
  }
}

export interface QueueClient {
  run(): Promise<void>
  stop(): void
}

export class Enqueuer implements QueueClient {
  readonly #options: QueueClientOptions
  readonly #state: ClientState<ClientNode>
  readonly #outstanding = new Map<Enqueued, number>()

  constructor(options: QueueClientOptions) {
    this.#options = options
    this.#state = new ClientState(options.node)
  }

  run(): Promise<void> {
    return lives(this.#state, this.#options.random, (session) => this.#live(session))
  }

  stop(): void {
    this.#state.isStopping = true
  }

  async #live(session: Session): Promise<void> {
    const { ledger, random, isPiling } = this.#options
    this.#outstanding.clear()
    const life = ledger.beginLife()
    const returned = new Set<string>()
    session.channel.on('return', ({ properties }: GetMessage) => returned.add(String(properties.messageId)))
    while (!this.#state.isStopping && !session.isBroken) {
      for (let burst = isPiling ? BURST : 1; burst > 0 && this.#outstanding.size < WINDOW; burst -= 1)
        this.#enqueue(session, life, returned)
      this.#disconnectIfUnresponsive(session)
      await pause(random.below(BETWEEN_ENQUEUES_MS))
    }
    while (this.#outstanding.size > 0 && !session.isBroken) {
      this.#disconnectIfUnresponsive(session)
      await pause(RETRY_MS / 10)
    }
  }

  #enqueue(session: Session, life: number, returned: Set<string>): void {
    const { ledger, queues, random, service } = this.#options
    const queue = queues[random.below(queues.length)] as string // Within bounds.
    const { message, body } = ledger.enqueue(life, queue, 40 + random.below(BODY_BYTES))
    this.#outstanding.set(message, performance.now())
    const answered = (error: unknown): void => {
      this.#outstanding.delete(message)
      const isAck = error === null || error === undefined
      // When a channel closes, amqplib fails all unanswered publishes itself.
      if (!isAck && !String(error).includes('nacked')) return
      const isConfirmed = isAck && !returned.delete(message.key)
      message.isConfirmed = isConfirmed
      message.isRefused = !isConfirmed
      if (isConfirmed) service.enqueues.get(queue)?.add()
    }
    session.try((channel) =>
      channel.sendToQueue(queue, body, { persistent: true, mandatory: true, messageId: message.key }, answered),
    )
  }

  #disconnectIfUnresponsive(session: Session): void {
    for (const sinceMs of this.#outstanding.values()) {
      if (performance.now() - sinceMs > OPERATION_MS) session.tearOff()
      return
    }
  }
}

export class Dequeuer implements QueueClient {
  readonly #options: QueueClientOptions
  readonly #state: ClientState<ClientNode>
  readonly #consumes: boolean

  /** With `consumes` it uses basic.consume, otherwise basic.get. */
  constructor(options: QueueClientOptions, consumes: boolean) {
    this.#options = options
    this.#consumes = consumes
    this.#state = new ClientState(options.node)
  }

  run(): Promise<void> {
    return lives(this.#state, this.#options.random, (session) =>
      this.#consumes ? this.#consume(session) : this.#get(session),
    )
  }

  stop(): void {
    this.#state.isStopping = true
  }

  /** Consumes all queues on one channel for a while or until it is cancelled, and acknowledges its messages. */
  async #consume(session: Session): Promise<void> {
    const { queues, random } = this.#options
    const unacked = new Map<ConsumeMessage, Enqueued>()
    let isActive = true
    await answered('basic.qos', session, session.channel.prefetch(PREFETCH))
    for (const queue of queues) {
      const stream: Stream = new Map()
      const take = (raw: ConsumeMessage | null): void => {
        if (raw === null) isActive = false
        else this.#hold(session, queue, raw, stream, unacked)
      }
      await answered('basic.consume', session, session.channel.consume(queue, take, { consumerTag: queue }))
    }
    const endMs = performance.now() + CONSUMER_MS / 3 + random.below(CONSUMER_MS)
    while (performance.now() < endMs && isActive && !session.isBroken && !this.#state.isStopping)
      await pause(RETRY_MS / 4)
    for (const queue of queues)
      if (!session.isBroken) await answered('basic.cancel', session, session.channel.cancel(queue))
    for (const [raw, message] of unacked) this.#ack(session, raw, message, unacked)
  }

  #hold(session: Session, queue: string, raw: ConsumeMessage, stream: Stream, unacked: Map<ConsumeMessage, Enqueued>) {
    const { ledger, random, service, isPiling } = this.#options
    const message = ledger.delivered(queue, raw.content, raw.fields.redelivered, stream)
    if (message === undefined || session.isBroken) return
    service.dequeues.get(queue)?.add()
    unacked.set(raw, message)
    const laterMs = random.below(isPiling ? ACK_MUCH_LATER_MS : ACK_LATER_MS)
    if (!isPiling && random.below(2) === 0) this.#ack(session, raw, message, unacked)
    else setTimeout(() => this.#ack(session, raw, message, unacked), laterMs)
  }

  #ack(session: Session, raw: ConsumeMessage, message: Enqueued, unacked: Map<ConsumeMessage, Enqueued>): void {
    if (!unacked.delete(raw)) return
    if (session.try((channel) => channel.ack(raw))) this.#options.ledger.dequeued(message)
  }

  async #get(session: Session): Promise<void> {
    const { ledger, queues, random, service } = this.#options
    const stream: Stream = new Map()
    while (!session.isBroken && !this.#state.isStopping) {
      const queue = queues[random.below(queues.length)] as string // Within bounds.
      if (await dequeueOne(session, queue, ledger, stream)) service.dequeues.get(queue)?.add()
      await pause(random.below(BETWEEN_GETS_MS))
    }
  }
}

/** Dequeues with basic.get and basic.ack. Returns false if the queue was empty. */
export async function dequeueOne(
  session: Session,
  queue: string,
  ledger: QueueLedger,
  stream: Stream,
): Promise<boolean> {
  const got = await answered('basic.get', session, session.channel.get(queue))
  if (got === false) return false
  const message = ledger.delivered(queue, got.content, got.fields.redelivered, stream)
  const wasSent = session.try((channel) => channel.ack(got))
  if (message !== undefined && wasSent) ledger.dequeued(message)
  return true
}

/** Reconnects until the client is stopped, like `runLives` of the chaos clients, but with a deadline on every wait. */
async function lives(
  state: ClientState<ClientNode>,
  random: SeededRandom,
  live: (session: Session) => Promise<void>,
): Promise<void> {
  while (!state.isStopping) {
    try {
      const session = await openSession(state.node)
      await live(session).finally(() => closeSession(session))
    } catch {
      await pause(RETRY_MS + random.below(RETRY_MS)) // The node or a queue's leader is down.
    }
  }
}
