/** An AMQP 0-9-1 connection that reports its publishes, confirms, deliveries and acknowledgements to the checks. */
import { fieldInteger, type Method, type PlainTable, plainToTable, tableLookup } from '@warren/codec'
import type { VhostName } from '@warren/kernel'
import { AmqpClient, type Content } from '../../clients/amqp-client.ts'
import type { SimBroker } from '../../cluster/sim-broker.ts'
import { BODY_BYTES_MAX, DELAYED_EXCHANGE } from '../../combined/queue-plan.ts'
import { bodyOf, idOf } from '../../mirror/checks/message-copy.ts'
import { consumeMethod } from '../../transactional/service-client.ts'
import type { Delivery } from '../checks/delivery-check.ts'
import type { Root, WorkMessage } from '../checks/work-ledger.ts'
import type { Tenure } from '../scenario/site-history.ts'
import type { Hop, WorkQueue } from '../scenario/work-plan.ts'
import type { ClientContext } from './client-context.ts'

const CHANNEL = 1
/** In a site without faults, an acknowledgement reaches the queue's leader within this time. */
const ACKNOWLEDGE_MS = 50

export interface Received extends Delivery {
  readonly deliveryTag: number
  /** Undefined unless the queue is a stream. */
  readonly offset: number | undefined
}

interface Subscription {
  readonly queue: WorkQueue
  readonly receive: (received: Received) => void
}

export class WorkConnection {
  readonly host: SimBroker
  readonly tenure: Tenure
  readonly #context: ClientContext
  readonly #client: AmqpClient
  /** The methods that wait for the end of the handshake. */
  #unsent: (() => void)[] | undefined = []
  readonly #subscriptions = new Map<string, Subscription>()
  /** The callbacks of the publishes or commits that have no answer yet, by their sequence numbers. */
  readonly #unanswered = new Map<number, (outcome: 'confirmed' | 'refused' | 'abandoned') => void>()
  readonly #waitingCommits: (() => void)[] = []
  /** The delivery that the latest commit acknowledges. */
  #committing: Received | undefined = undefined
  #sequence = 0
  #isClosed = false

  constructor(host: SimBroker, vhost: VhostName, mode: 'confirms' | 'transactions', context: ClientContext) {
    this.host = host
    this.tenure = context.history.tenureOf(host.metadata())
    this.#context = context
    const listener = {
      opened: () => this.#opened(),
      received: (_channel: number, method: Method, content: Content | undefined) => this.#received(method, content),
      queueLost: (): void => this.#client.destroy(),
      closed: (reason: string) => this.#closed(reason),
    }
    this.#client = new AmqpClient(host, listener, vhost)
    this.#send({ kind: 'channel.open' })
    this.#send(mode === 'confirms' ? { kind: 'confirm.select', noWait: false } : { kind: 'tx.select' })
  }

  get isClosed(): boolean {
    return this.#isClosed || this.host.isEnded
  }

  /** Drops the socket. */
  leave(): void {
    this.#answer(this.#sequence, true, 'abandoned')
    this.#client.destroy()
  }

  consume(queue: WorkQueue, prefetchCount: number, table: PlainTable, receive: Subscription['receive']): void {
    this.#subscriptions.set(queue.name, { queue, receive })
    this.#send({ kind: 'basic.qos', prefetchSize: 0, prefetchCount, global: false })
    this.#send(consumeMethod(queue.name, table))
  }

  /** The connection is dropped if the broker refuses the message, so that its deliveries are requeued. */
  publish(root: Root, hop: Hop, confirmed: () => void = () => {}): void {
    this.#await(this.#publish(root, hop), confirmed)
  }

  /** Publishes the result of a delivery and acknowledges the delivery, in one transaction. */
  commit(received: Received, hop: Hop): void {
    this.#waitingCommits.push(() => this.#commit(received, hop))
    if (this.#unanswered.size === 0) this.#waitingCommits.shift()?.()
  }

  #commit(received: Received, hop: Hop): void {
    this.#committing = received
    const message = this.#publish(received.message.root, hop, true)
    this.#sendAcknowledgement(received)
    this.#send({ kind: 'tx.commit' })
    this.#await(message, () => {
      this.#context.deliveries.acknowledged(received, true)
      this.#waitingCommits.shift()?.()
    })
  }

  acknowledge(received: Received): void {
    const { world, deliveries } = this.#context
    this.#sendAcknowledgement(received)
    if (received.offset !== undefined) return

    world.note('ack', received.message.id, received.queue.name)
    this.host.timers.after(ACKNOWLEDGE_MS, () => {
      if (!this.isClosed && this.host.takesRequests) deliveries.acknowledged(received, false)
    })
  }

  #sendAcknowledgement(received: Received): void {
    this.#context.deliveries.acknowledgementSent(received)
    this.#send({ kind: 'basic.ack', deliveryTag: received.deliveryTag, multiple: false })
  }

  reject({ deliveryTag, message }: Received): void {
    this.#context.world.note('reject', message.id)
    this.#send({ kind: 'basic.reject', deliveryTag, requeue: false })
  }

  #publish(root: Root, hop: Hop, isInCommit = false): WorkMessage {
    const { world, ledger } = this.#context
    const message = ledger.publish(root, hop, this.tenure, isInCommit)
    const { queue, delayMs } = hop
    const delay = delayMs === undefined ? {} : { 'x-delay': delayMs }
    const headers = plainToTable({ 'x-deduplication-header': root.name, ...delay })
    const body = Buffer.from(bodyOf(message.id, world.chance(0.05) ? BODY_BYTES_MAX : 20 + world.random.below(200)))

    const exchange = delayMs === undefined ? '' : DELAYED_EXCHANGE
    const method = {
      kind: 'basic.publish',
      exchange,
      routingKey: queue.name,
      mandatory: false,
      immediate: false,
    } as const
    this.#send(method, { properties: { deliveryMode: root.isPersistent ? 2 : 1, headers }, body })
    return message
  }

  #await(message: WorkMessage, confirmed: () => void): void {
    const { ledger, deliveries, answers } = this.#context
    const request = answers.sent(message.id, this.tenure)
    this.#sequence += 1
    this.#unanswered.set(this.#sequence, (outcome) => {
      request.outcome = outcome === 'refused' ? 'refused' : 'confirmed'
      if (outcome !== 'confirmed') return
      ledger.confirmed(message)
      deliveries.confirmed(message)
      confirmed()
    })
  }

  #answer(sequence: number, isCumulative: boolean, outcome: 'confirmed' | 'refused' | 'abandoned'): void {
    for (const [each, answered] of this.#unanswered) {
      if (each > sequence || (each < sequence && !isCumulative)) continue
      this.#unanswered.delete(each)
      answered(outcome)
    }
  }

  #send(method: Method, content?: Content): void {
    if (this.#unsent === undefined) this.#client.send(CHANNEL, method, content)
    else this.#unsent.push(() => this.#client.send(CHANNEL, method, content))
  }

  #opened(): void {
    const unsent = this.#unsent ?? []
    this.#unsent = undefined
    for (const send of unsent) send()
  }

  #received(method: Method, content: Content | undefined): void {
    if (method.kind === 'basic.deliver' && content !== undefined) this.#deliver(method, content)
    else if (method.kind === 'basic.ack') this.#answer(method.deliveryTag, method.multiple, 'confirmed')
    else if (method.kind === 'tx.commit-ok') this.#answer(Math.min(...this.#unanswered.keys()), false, 'confirmed')
    else if (method.kind === 'basic.nack') this.#client.destroy()
  }

  #deliver(method: Extract<Method, { readonly kind: 'basic.deliver' }>, { properties, body }: Content): void {
    const { world, history, ledger, deliveries, offsets } = this.#context
    const { deliveryTag, redelivered: isRedelivered, consumerTag } = method
    const { queue, receive } =
      this.#subscriptions.get(consumerTag) ?? world.fail(`no consumer has the tag ${consumerTag}`)
    const message = ledger.find(idOf(body))
    const header = offsets.has(queue) ? tableLookup(properties.headers ?? [], 'x-stream-offset') : undefined
    const offset = header === undefined ? undefined : Number(fieldInteger(header))
    const received = { ...history.now(this.tenure), message, queue, isRedelivered, deliveryTag, offset }
    world.note('deliver', message.id, queue.name, this.host.id, offset ?? (isRedelivered ? 'redelivered' : ''))

    ledger.delivered(message, this.tenure)
    if (offset === undefined) deliveries.delivered(received)
    else offsets.get(queue)?.read(this.tenure, offset, message)
    receive(received)
  }

  #closed(reason: string): void {
    this.#context.world.note('closed', this.host.id, [...this.#subscriptions.keys()], reason)
    this.#isClosed = true
    for (const { queue } of this.#subscriptions.values()) this.#context.deliveries.consumerLeft(queue)

    // SIM-STANDBY-9: the rollback keeps a worker from publishing its result twice.
    const rolledBack = reason.endsWith('partial tx completion') ? this.#committing : undefined
    const isRepetition = rolledBack !== undefined && this.#context.deliveries.isAcknowledgedTwice(rolledBack)
    if (rolledBack !== undefined) this.#context.deliveries.acknowledgementRolledBack(rolledBack)
    this.#answer(this.#sequence, true, isRepetition ? 'abandoned' : 'refused')
  }
}
