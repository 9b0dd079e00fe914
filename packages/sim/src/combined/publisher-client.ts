/** A connection that publishes with confirms, and retries unconfirmed messages where a queue deduplicates them. */
import { type FieldTable, type Method, plainToTable } from '@warren/codec'
import { AmqpClient, type ClientListener } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { bodyOf } from '../mirror/checks/message-copy.ts'
import type { ClientContext } from './client-context.ts'
import type { Message, Publish } from './message-ledger.ts'
import { BODY_BYTES_MAX, DELAYED_EXCHANGE, GROUP_HEADER, type QueuePlan, WORK_QUEUE_NAME } from './queue-plan.ts'

const CHANNEL = 1
const DELIVERY_TIME = 'x-opt-delivery-time'
const GROUP_COUNT = 4
/** Both sides of each `x-max-priority` and of a quorum queue's threshold. The selectors match 1 and 2. */
const PRIORITIES = [0, 1, 1, 2, 2, 3, 4, 5, 9, 10, 254, 255]

export class PublisherClient implements ClientListener {
  readonly #name: string
  readonly #context: ClientContext
  readonly #client: AmqpClient
  readonly #host: SimBroker
  readonly #unanswered = new Map<number, Publish>()
  #state: 'opening' | 'open' | 'closed' = 'opening'
  #sequence = 0
  #last: Message | undefined = undefined

  constructor(name: string, host: SimBroker, context: ClientContext) {
    this.#name = name
    this.#context = context
    this.#host = host
    this.#client = new AmqpClient(host, this)
  }

  get isClosed(): boolean {
    return this.#state === 'closed'
  }

  get unansweredCount(): number {
    return this.#unanswered.size
  }

  /** Publishes a new message, or repeats an earlier one with the same deduplication id. */
  publishAny(): void {
    const { world, plans, ledger } = this.#context
    if (this.#state !== 'open' || this.#client.isPaused) return
    const retry = world.chance(0.5) ? ledger.unconfirmed.shift() : undefined
    const duplicate = this.#last?.queue.deduplication !== undefined && world.chance(0.1) ? this.#last : undefined
    this.#publish(retry ?? duplicate ?? this.#drawMessage(world.pick(plans) as QueuePlan, [])) // There is a queue.
  }

  /** Publishes a new message with the headers of a delivery, as task frameworks do to retry a task. */
  republish(queue: QueuePlan, headers: FieldTable): void {
    const ownHeaders = [GROUP_HEADER, 'x-delay', DELIVERY_TIME, 'x-deduplication-header']
    const inherited = headers.filter(({ name }) => !ownHeaders.includes(name))
    if (this.#state === 'open') this.#publish(this.#drawMessage(queue, inherited))
  }

  opened(): void {
    this.#client.send(CHANNEL, { kind: 'channel.open' })
    this.#client.send(CHANNEL, { kind: 'confirm.select', noWait: false })
  }

  received(_channel: number, method: Method): void {
    if (method.kind === 'confirm.select-ok') this.#state = 'open'
    if (method.kind !== 'basic.ack' && method.kind !== 'basic.nack') return
    const { world, ledger } = this.#context
    const { deliveryTag, multiple } = method
    if (!this.#unanswered.has(deliveryTag)) world.fail(`${this.#name}:${deliveryTag} was answered twice`)
    for (const [sequence, publish] of this.#unanswered) {
      if (sequence > deliveryTag || (sequence < deliveryTag && !multiple)) continue
      this.#unanswered.delete(sequence)
      world.note(method.kind === 'basic.ack' ? 'confirm' : 'nack', publish.name)
      if (method.kind === 'basic.ack') ledger.confirmed(publish)
      else ledger.failed(publish)
    }
  }

  closed(reason: string): void {
    this.#context.world.note('closed', this.#name, reason)
    this.#state = 'closed'
    for (const publish of this.#unanswered.values()) this.#context.ledger.failed(publish)
    this.#unanswered.clear()
  }

  #drawMessage(queue: QueuePlan, inheritedHeaders: FieldTable): Message {
    const { world } = this.#context
    const mayExpire = queue.deadLetter !== undefined || queue.retainsDropped
    const delayMs = world.chance(0.25) ? 100 + world.random.below(500) : undefined
    const isDelayed = delayMs !== undefined && world.chance(0.4)
    return {
      id: `${this.#name}:${this.#sequence + 1}`,
      queue,
      bodyBytes: world.chance(0.1) ? BODY_BYTES_MAX : 30 + world.random.below(300),
      // An id is only as durable as its message.
      isPersistent: queue.deduplication !== undefined || world.chance(0.85),
      // SIM-ORDER-11 compares messages of the same priority.
      priority: world.pick(queue.name === WORK_QUEUE_NAME ? [0, 0, 0, 9] : PRIORITIES) ?? 0,
      group: world.chance(0.9) ? `g${world.random.below(GROUP_COUNT)}` : undefined,
      expirationMs: mayExpire && !isDelayed && world.chance(0.1) ? 20 + world.random.below(400) : undefined,
      delayMs,
      isDelayed,
      hasDeliveryTime: isDelayed && queue.type === 'quorum' && world.chance(0.6),
      inheritedHeaders,
    }
  }

  #publish(message: Message): void {
    const { world, ledger } = this.#context
    const { id, queue, group, delayMs, priority, expirationMs, isDelayed, hasDeliveryTime, isPersistent } = message
    this.#sequence += 1
    this.#last = message
    const publish = ledger.published(this.#name, this.#sequence, message)
    this.#unanswered.set(this.#sequence, publish)
    world.note('publish', publish.name, queue.name, {
      id,
      group,
      priority,
      delayMs,
      isDelayed,
      hasDeliveryTime,
      expirationMs,
      isPersistent,
    })
    const dueMs = Math.ceil(this.#host.broker.services.clock.wallMs()) + (delayMs ?? 0)
    const headers = plainToTable({
      'x-deduplication-header': id,
      ...(group === undefined ? {} : { [GROUP_HEADER]: group }),
      ...(delayMs === undefined ? {} : { 'x-delay': delayMs }),
      ...(hasDeliveryTime ? { [DELIVERY_TIME]: dueMs } : {}),
    })
    const properties = {
      deliveryMode: isPersistent ? 2 : 1,
      priority,
      expiration: expirationMs?.toString(),
      headers: [...headers, ...message.inheritedHeaders],
    }
    const exchange = isDelayed && !hasDeliveryTime ? DELAYED_EXCHANGE : ''
    this.#client.send(
      CHANNEL,
      { kind: 'basic.publish', exchange, routingKey: queue.name, mandatory: false, immediate: false },
      { properties, body: Buffer.from(bodyOf(publish.name, message.bodyBytes), 'latin1') },
    )
  }
}
