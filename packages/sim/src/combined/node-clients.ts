/** A whole broker on one simulated node, and the clients that connect to it until the application ends. */

import type { NodeId, NodeName, Timers } from '@warren/kernel'
import { isDelayQueue, type Metadata } from '@warren/model'
import { Broker, DEFAULT_BROKER_CONFIG } from '@warren/session'
import type { MirrorNode, QueueParts } from '../cluster/mirror-node.ts'
import type { BrokerHost, ClientContext } from './client-context.ts'
import { ConsumerClient } from './consumer-client.ts'
import { PublisherClient } from './publisher-client.ts'

const PUBLISH_GAP_MS_MAX = 120
const CONSUMER_GAP_MS_MAX = 250
const CONSUMERS_MAX = 3

export class NodeClients implements BrokerHost {
  readonly id: NodeId
  readonly broker: Broker
  readonly timers: Timers
  readonly #context: ClientContext
  readonly #metadata: QueueParts['metadata']
  readonly #prefix: string
  #publisher: PublisherClient | undefined = undefined
  #consumers: ConsumerClient[] = []
  #clientCount = 0
  #isEnded = false

  constructor({ id, incarnation, process }: MirrorNode, parts: QueueParts, context: ClientContext) {
    const { random, unsyncedBytesMax } = parts
    this.id = id
    this.#context = context
    this.#metadata = parts.metadata
    this.#prefix = `${id}${incarnation}`
    this.timers = {
      after: (delayMs, callback) => process.after(delayMs, () => this.#isEnded || callback()),
      soon: (callback) => process.soon(() => this.#isEnded || callback()),
    }
    this.broker = new Broker({
      ...parts,
      timers: this.timers,
      incarnation,
      nodeName: `rabbit@${id}` as NodeName,
      config: { ...DEFAULT_BROKER_CONFIG, unsyncedBytesMax },
      secrets: { fill: (bytes) => bytes.set(bytes.map(() => random.below(256))) },
      hash: { verify: (_hash, password) => password === 'guest' },
    })
  }

  get unansweredCount(): number {
    return this.#publisher?.unansweredCount ?? 0
  }

  metadata(): Metadata {
    return this.#metadata.metadata
  }

  begin(): void {
    this.#repeat(PUBLISH_GAP_MS_MAX, () => this.#publish())
    this.#repeat(CONSUMER_GAP_MS_MAX, () => this.#changeConsumers())
  }

  end(): void {
    this.#isEnded = true
    for (const client of [this.#publisher, ...this.#consumers]) client?.closed('node down')
  }

  #publish(): void {
    const { world, isDraining } = this.#context
    if (isDraining) return
    if (this.#publisher?.isClosed !== false)
      this.#publisher = new PublisherClient(this.#nextName('p'), this, this.#context)
    for (let left = world.chance(0.15) ? 8 : 1; left > 0; left -= 1) this.#publisher.publishAny()
  }

  #changeConsumers(): void {
    const { world, plans, isDraining } = this.#context
    this.#consumers = this.#consumers.filter(({ isClosed }) => !isClosed)
    if (isDraining) {
      for (const { name } of this.metadata().queues()) {
        if (!isDelayQueue(name) && !this.#consumers.some(({ queue }) => queue === name)) this.#consume(name)
      }
    } else if (this.#consumers.length < CONSUMERS_MAX && world.chance(0.6)) {
      const plan = world.pick(plans.filter(({ hasConsumers }) => hasConsumers))
      if (plan !== undefined) this.#consume(plan.name)
    } else if (world.chance(0.5)) {
      world.pick(this.#consumers)?.leave()
    }
  }

  #consume(queue: string): void {
    const client = new ConsumerClient(
      {
        name: this.#nextName('c'),
        queue,
        host: this,
        republish: (target, headers) => this.#publisher?.republish(target, headers),
      },
      this.#context,
    )
    this.#consumers.push(client)
  }

  /** For example `b2c7`: on node b in its second incarnation, a consumer, the seventh client. */
  #nextName(kind: 'p' | 'c'): string {
    this.#clientCount += 1
    return `${this.#prefix}${kind}${this.#clientCount}`
  }

  #repeat(gapMsMax: number, act: () => void): void {
    this.timers.after(this.#context.world.between(1, gapMsMax), () => {
      act()
      this.#repeat(gapMsMax, act)
    })
  }
}
