/** A connection with one or two consumers of a queue, which acknowledge, reject, requeue and republish at random. */
import { type FieldTable, longstr, type Method } from '@warren/codec'
import { SELECTOR_ARGUMENT } from '@warren/model'
import { AmqpClient, type ClientListener, type Content } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { idOf } from '../mirror/checks/message-copy.ts'
import type { ClientContext } from './client-context.ts'
import { type Delivery, IN_PLACE_MAX, type Outcome, type SimSelector, Subscription } from './order-checker.ts'
import { GROUP_HEADER, hasFailingMessages, type QueuePlan, WORK_QUEUE_NAME } from './queue-plan.ts'

const CLOSE = { replyCode: 200, replyText: '', classId: 0, methodId: 0 } as const

/** With `hasFailingMessages`, one message of this many is requeued at once, `FAILURES_MAX` times. */
const FAILING_MESSAGE_INTERVAL = 8
const FAILURES_MAX = IN_PLACE_MAX + 4

/** The first two together match every message, so that selectors alone can drain a queue. */
const SELECTORS: readonly SimSelector[] = [
  { text: 'JMSPriority BETWEEN 1 AND 2', matches: ({ priority }) => priority === 1 || priority === 2 },
  { text: 'JMSPriority NOT IN (1, 2)', matches: ({ priority }) => priority !== 1 && priority !== 2 },
  { text: `${GROUP_HEADER} = 'g0'`, matches: ({ group }) => group === 'g0' },
]

interface ConsumerClientOptions {
  readonly name: string
  readonly queue: string
  readonly host: SimBroker
  readonly republish: (queue: QueuePlan, headers: FieldTable) => void
}

export class ConsumerClient implements ClientListener {
  readonly #options: ConsumerClientOptions
  readonly #context: ClientContext
  readonly #client: AmqpClient
  readonly #subscriptions = new Map<string, { readonly channel: number; readonly subscription: Subscription }>()
  readonly #holdMsMax: number
  #isClosed = false
  /** Its selectors may leave messages in the queue. */
  isPartial = false

  constructor(options: ConsumerClientOptions, context: ClientContext) {
    this.#options = options
    this.#context = context
    this.#holdMsMax = context.world.pick([5, 40, 40, 400]) ?? 0
    this.#client = new AmqpClient(options.host, this)
  }

  get queue(): string {
    return this.#options.queue
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  /** Ends the consumers in one of the four ways that a client can. */
  leave(): void {
    const { world, order } = this.#context
    const way = world.pick(['cancel', 'channel', 'connection', 'socket'] as const)
    if (this.#isClosed || this.#subscriptions.size === 0) return
    world.note('leave', this.#options.name, way)
    if (way === 'cancel') {
      for (const [consumerTag, { channel, subscription }] of this.#subscriptions) {
        order.cancelled(subscription)
        this.#client.send(channel, { kind: 'basic.cancel', consumerTag, noWait: false })
      }
    } else if (way === 'socket') {
      this.#client.destroy()
    } else {
      this.closed(`${way} closed by the client`)
      if (way === 'connection') this.#client.send(0, { kind: 'connection.close', ...CLOSE })
      else for (const channel of this.#channels()) this.#client.send(channel, { kind: 'channel.close', ...CLOSE })
    }
    this.#options.host.timers.after(world.between(1, 300), () => this.#client.destroy())
  }

  opened(): void {
    const { world, plans, isDraining } = this.#context
    const { name, queue, host } = this.#options
    const plan = plans.find((each) => each.name === queue)
    // SIM-ORDER-11 needs messages that wait behind a failing one.
    const prefetches = queue === WORK_QUEUE_NAME ? [1] : [1, 1, 3, 10, 0]
    const prefetch = isDraining ? 50 : (world.pick(prefetches) ?? 0)
    const isSelecting = plan?.hasSelectors === true
    const channels = world.pick(isSelecting && isDraining ? [[1, 1]] : [[1], [1], [1], [1, 1], [1, 2]]) ?? []
    for (const [number, channel] of channels.entries()) {
      const selector = isSelecting ? this.#drawSelector(plan, number) : undefined
      this.isPartial ||= selector !== undefined && !isDraining
      const tag = `${name}.${number}`
      if (!this.#channels().has(channel)) {
        this.#client.send(channel, { kind: 'channel.open' })
        this.#client.send(channel, { kind: 'basic.qos', prefetchSize: 0, prefetchCount: prefetch, global: false })
      }
      const subscription = new Subscription({
        tag,
        node: host.id,
        queue,
        plan,
        prefetch,
        sinceMs: world.nowMs,
        selector,
      })
      this.#subscriptions.set(tag, { channel, subscription })
      world.note('consume', tag, queue, { channel, prefetch, selector: selector?.text })
      const flags = { noLocal: false, noAck: false, exclusive: false, noWait: false }
      const table = selector === undefined ? [] : [{ name: SELECTOR_ARGUMENT, value: longstr(selector.text) }]
      this.#client.send(channel, { kind: 'basic.consume', queue, consumerTag: tag, ...flags, arguments: table })
    }
  }

  received(channel: number, method: Method, content: Content | undefined): void {
    const { world, ledger, order, isDraining } = this.#context
    if (this.#isClosed) return
    if (method.kind !== 'basic.deliver' || content === undefined) return
    const { consumerTag, deliveryTag, redelivered } = method
    const { subscription } = this.#subscriptions.get(consumerTag) ?? world.fail(`unknown consumer ${consumerTag}`)
    const publish = ledger.find(idOf(content.body))
    const headers = content.properties.headers ?? []
    world.note('deliver', consumerTag, this.queue, publish.name, publish.message.group, { redelivered })
    const delivery = { subscription, publish, headers, isRedelivered: redelivered, atMs: world.nowMs }
    ledger.delivered(publish, this.queue, headers)
    order.delivered(delivery)
    const holdMs = world.between(0, isDraining || this.#fails(delivery) ? 2 : this.#holdMsMax)
    this.#options.host.timers.after(holdMs, () => this.#settle(channel, deliveryTag, delivery))
  }

  queueLost(): void {
    this.#client.destroy()
  }

  closed(reason: string): void {
    if (this.#isClosed) return
    this.#isClosed = true
    this.#context.world.note('closed', this.#options.name, reason)
    for (const { subscription } of this.#subscriptions.values()) this.#context.order.closed(subscription)
  }

  /** A single active consumer with a selector could not drain its queue. */
  #drawSelector(plan: QueuePlan, number: number): SimSelector | undefined {
    const { world, isDraining } = this.#context
    if (isDraining) return plan.ordering === 'none' ? SELECTORS[number] : undefined
    return world.chance(0.75) ? world.pick(SELECTORS) : undefined
  }

  #channels(): ReadonlySet<number> {
    return new Set(Array.from(this.#subscriptions.values(), ({ channel }) => channel))
  }

  #settle(channel: number, deliveryTag: number, delivery: Delivery): void {
    if (this.#isClosed) return
    const { world, ledger, order, isDraining } = this.#context
    const { publish, subscription, headers } = delivery
    const outcome = this.#fails(delivery) ? 'requeue' : this.#drawOutcome(subscription.plan)
    world.note(outcome, subscription.tag, publish.name)
    order.settled(delivery, outcome)
    if (outcome === 'ack') {
      ledger.acknowledged(publish)
      this.#client.send(channel, { kind: 'basic.ack', deliveryTag, multiple: false })
      const { queue } = publish.message
      if (queue !== subscription.plan && !isDraining && world.chance(0.15)) this.#options.republish(queue, headers)
      return
    }
    const requeue = outcome === 'requeue'
    publish.isRejected ||= !requeue
    if (world.chance(0.5)) this.#client.send(channel, { kind: 'basic.reject', deliveryTag, requeue })
    else this.#client.send(channel, { kind: 'basic.nack', deliveryTag, multiple: false, requeue })
  }

  #fails(delivery: Delivery): boolean {
    const { world, order, isDraining } = this.#context
    if (isDraining || !hasFailingMessages(world)) return false
    const count = order.deliveryCountOf(delivery)
    return delivery.publish.sequence % FAILING_MESSAGE_INTERVAL === 0 && count > 0 && count <= FAILURES_MAX
  }

  #drawOutcome(plan: QueuePlan | undefined): Outcome {
    const { world, isDraining } = this.#context
    if (isDraining || plan === undefined || world.chance(0.75)) return 'ack'
    const keepsRejected = plan.deadLetter !== undefined || plan.retainsDropped
    return keepsRejected && world.chance(0.5) ? 'reject' : 'requeue'
  }
}
