/** Draws the input of one seed: queues, and the steps of their clients and of an operator. It is plain data. */
import { type BasicProperties, type PlainTable, plainToTable } from '@warren/codec'
import { SeededRandom } from '@warren/kernel'

export const QUEUE_TYPES = ['classic', 'quorum', 'mirrored'] as const
export const PUBLISHER = 'publisher'
export const MESSAGE_BYTES_MAX = 4_000
/** Node `a` leads every queue. */
export type NodeName = 'a' | 'b'

const DEAD_LETTERING = { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': 'dead' }
const RULES: Record<string, PlainTable> = {
  rejecting: { 'x-max-length': 70, 'x-overflow': 'reject-publish' },
  expiring: { 'x-message-ttl': 1_500, ...DEAD_LETTERING },
  prioritized: { 'x-max-priority': 9 },
  bytes: { 'x-max-length-bytes': 12_000, 'x-overflow': 'reject-publish' },
  dropping: { 'x-max-length': 50, ...DEAD_LETTERING },
  deduplicating: { 'x-message-deduplication': true },
  overflowing: { 'x-max-length': 60, 'x-overflow': 'reject-publish-dlx', ...DEAD_LETTERING },
}

export interface Queue {
  readonly name: string
  readonly type: (typeof QUEUE_TYPES)[number]
  readonly arguments: PlainTable
  /** The node of its two consumers. */
  readonly consumersAt: NodeName
  readonly prefetch: number
  readonly noAck: boolean
}

export interface Publish {
  readonly exchange: string
  readonly routingKey: string
  readonly mandatory: boolean
  readonly body: string
  readonly properties: BasicProperties
}

/** These begin between the two reads of a burst, and end after it. */
const EVENTS = ['none', 'alarm', 'revocation', 'stalledDisk', 'stalledLanes'] as const

export type Step =
  | {
      readonly kind: 'burst'
      readonly at: NodeName
      readonly isConfirmed: boolean
      readonly publishes: readonly Publish[]
      /** The first read has `messages` publishes and `bytes` of the next one. The event follows it. */
      readonly cut: { readonly messages: number; readonly bytes: number }
      readonly event: (typeof EVENTS)[number]
    }
  | { readonly kind: 'consume' | 'cancel'; readonly queue: string }
  | {
      readonly kind: 'settle'
      readonly queue: string
      readonly how: (typeof SETTLEMENTS)[number]
      readonly part: number
    }
  | { readonly kind: 'pass'; readonly ms: number }

const SETTLEMENTS = ['multiple', 'each', 'everyOther', 'requeue', 'discard'] as const
const ROUNDS = 2

export class RunScript {
  readonly queues: Queue[]
  readonly steps: Step[] = []
  readonly #random: SeededRandom
  #published = 0
  #bursts: number

  constructor(seed: number) {
    this.#random = new SeededRandom(seed)
    this.#bursts = seed

    // The rules rotate, so that seven consecutive seeds try each of them on each type, beside a queue without rules.
    const rules = Object.entries(RULES)
    this.queues = QUEUE_TYPES.flatMap((type, i) => [
      this.#queue(type, 'plain', {}),
      this.#queue(type, ...rules[(seed + 2 * i) % rules.length]),
    ])

    this.#addBacklog()
    for (let round = 0; round < ROUNDS; round += 1) {
      for (const { name } of this.queues) {
        for (const at of ['a', 'b'] as const) {
          this.steps.push(this.#burst(at, name))
          this.#addConsumerSteps()
        }
      }
    }
  }

  #pick<Item>(items: readonly Item[]): Item {
    return items[this.#random.below(items.length)]
  }

  #isOneOf(count: number): boolean {
    return this.#random.below(count) === 0
  }

  #queue(type: Queue['type'], rule: string, settings: PlainTable): Queue {
    // A quorum queue has priorities without an argument, and has no overflow mode that dead-letters.
    const own = { ...settings }
    if (type === 'quorum') {
      own['x-queue-type'] = 'quorum'
      delete own['x-max-priority']
      if (rule === 'overflowing') own['x-overflow'] = 'reject-publish'
    }
    return {
      name: `${type}.${rule}`,
      type,
      arguments: own,
      consumersAt: this.#pick(['a', 'a', 'b']),
      prefetch: this.#pick([3, 40, 40, 100]),
      noAck: this.#isOneOf(6),
    }
  }

  /** Local consumers with much credit take a backlog, so that every seed has long runs of deliveries and settlements. */
  #addBacklog(): void {
    this.queues[0] = { ...this.queues[0], consumersAt: 'a', prefetch: 100, noAck: false }
    const queue = this.queues[0].name
    const publishes = this.#series({ exchange: '', routingKey: queue }, 120)
    this.steps.push(
      { kind: 'burst', at: 'a', isConfirmed: true, publishes, cut: { messages: 0, bytes: 1 }, event: 'none' },
      { kind: 'consume', queue },
      { kind: 'settle', queue, how: this.#pick(['multiple', 'each']), part: 0.5 },
    )
  }

  #addConsumerSteps(): void {
    const queue = this.#pick(this.queues).name
    this.steps.push({ kind: this.#isOneOf(3) ? 'cancel' : 'consume', queue })
    for (const { name } of this.queues) {
      if (!this.#isOneOf(3)) continue
      this.steps.push({ kind: 'settle', queue: name, how: this.#pick(SETTLEMENTS), part: this.#random.next() })
    }
    if (this.#isOneOf(3)) this.steps.push({ kind: 'pass', ms: 500 })
  }

  #burst(at: NodeName, queue: string): Step {
    const publishes = this.#series({ exchange: '', routingKey: queue }, 60 + this.#random.below(80))
    const others = [
      { exchange: '', routingKey: this.#pick(this.queues).name },
      { exchange: 'amq.fanout', routingKey: '' },
      { exchange: '', routingKey: 'missing' },
    ]
    publishes.push(...this.#series(this.#pick(others), 3 + this.#random.below(20)))

    // A message that closes the channel is in the middle of messages that differ from it in nothing else.
    if (this.#isOneOf(4)) {
      const index = 20 + this.#random.below(30)
      publishes[index] = this.#spoiled(publishes[index])
    }

    this.#bursts += 1
    const event = EVENTS[this.#bursts % EVENTS.length]
    const cut = { messages: this.#random.below(publishes.length - 1), bytes: this.#pick([0, this.#random.below(200)]) }
    return { kind: 'burst', at, isConfirmed: !this.#isOneOf(5), publishes, cut, event }
  }

  /** Messages for one address, of which a few differ from the others in a way that must end a run. */
  #series(address: Pick<Publish, 'exchange' | 'routingKey'>, count: number): Publish[] {
    const mandatory = this.#isOneOf(2)
    const shared: BasicProperties = {
      contentType: 'text/plain',
      deliveryMode: this.#pick([1, 2, 2]),
      priority: this.#pick([undefined, undefined, 0, 5]),
      expiration: this.#pick([undefined, undefined, undefined, '2000']),
      userId: this.#pick([undefined, undefined, PUBLISHER]),
    }

    return Array.from({ length: count }, () => {
      this.#published += 1
      const id = `m${this.#published}`
      const repeatedId = `d${this.#published - this.#random.below(2)}`
      const headers = { id, 'x-deduplication-header': repeatedId }
      const properties = { ...shared, messageId: id, headers: plainToTable(headers) }
      const body = this.#isOneOf(30) ? '' : id.padEnd(this.#random.below(400), '.')
      const oddity = this.#isOneOf(25) ? this.#oddity(shared, headers) : {}
      return { ...address, mandatory, body, properties: { ...properties, ...oddity } }
    })
  }

  #oddity({ deliveryMode }: BasicProperties, headers: PlainTable): BasicProperties {
    return this.#pick([
      { deliveryMode: deliveryMode === 2 ? 1 : 2 },
      { priority: 8 },
      { expiration: '500' },
      { headers: plainToTable({ ...headers, [this.#pick(['CC', 'BCC'])]: ['dead'] }) },
      { headers: this.#pick([undefined, []]), replyTo: 'replies' },
    ])
  }

  #spoiled(publish: Publish): Publish {
    if (this.#isOneOf(4)) return { ...publish, body: 'x'.repeat(MESSAGE_BYTES_MAX + 1) }
    const fault = this.#pick([{ userId: 'guest' }, { expiration: 'soon' }, { replyTo: 'amq.rabbitmq.reply-to' }])
    return { ...publish, properties: { ...publish.properties, ...fault } }
  }
}
