/** The clients that connect to one node until its application ends. */

import { isDelayQueue } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { ClientContext } from './client-context.ts'
import { ConsumerClient } from './consumer-client.ts'
import { PublisherClient } from './publisher-client.ts'

const PUBLISH_GAP_MS_MAX = 120
const CONSUMER_GAP_MS_MAX = 250
const CONSUMERS_MAX = 3

export class NodeClients {
  readonly host: SimBroker
  readonly #context: ClientContext
  #publisher: PublisherClient | undefined = undefined
  #consumers: ConsumerClient[] = []

  constructor(host: SimBroker, context: ClientContext) {
    this.host = host
    this.#context = context
  }

  get unansweredCount(): number {
    return this.#publisher?.unansweredCount ?? 0
  }

  begin(): void {
    this.host.repeat(PUBLISH_GAP_MS_MAX, () => this.#publish())
    this.host.repeat(CONSUMER_GAP_MS_MAX, () => this.#changeConsumers())
  }

  end(): void {
    for (const client of [this.#publisher, ...this.#consumers]) client?.closed('node down')
  }

  #publish(): void {
    const { world, isDraining } = this.#context
    if (isDraining) return
    if (this.#publisher?.isClosed !== false)
      this.#publisher = new PublisherClient(this.host.nextName('p'), this.host, this.#context)
    for (let left = world.chance(0.15) ? 8 : 1; left > 0; left -= 1) this.#publisher.publishAny()
  }

  #changeConsumers(): void {
    const { world, plans, isDraining } = this.#context
    this.#consumers = this.#consumers.filter(({ isClosed }) => !isClosed)
    if (isDraining) {
      for (const consumer of this.#consumers) if (consumer.isPartial) consumer.leave()
      for (const { name } of this.host.metadata().queues()) {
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
        name: this.host.nextName('c'),
        queue,
        host: this.host,
        republish: (target, headers) => this.#publisher?.republish(target, headers),
      },
      this.#context,
    )
    this.#consumers.push(client)
  }
}
