/** A client that publishes to one queue at a steady rate, consumes from it, and times the confirms. */
import { plainToTable } from '@warren/codec'
import type { RecoveringClient } from '../clients/recovering-client.ts'
import type { SimNode } from '../cluster/sim-node.ts'
import type { ProbeVhost } from './probe-vhost.ts'

const GAP_MS = 250
const BODY_BYTES = 400
const PREFETCH = 100

interface Publish {
  readonly sentMs: number
  confirmedMs: number | undefined
  isDelivered: boolean
}

export class TimedFlow {
  readonly queue: string
  readonly client: RecoveringClient
  isPublishing = true
  bodyBytes = BODY_BYTES
  readonly #vhost: ProbeVhost
  readonly #publishes: Publish[] = []
  /** By delivery tag, on the current connection. */
  readonly #unanswered = new Map<number, Publish>()
  #lastTag = 0

  constructor(vhost: ProbeVhost, node: SimNode, queue: string) {
    this.#vhost = vhost
    this.queue = queue
    const isStream = vhost.queue(queue)?.settings.type === 'stream'
    this.client = vhost.connect(node, {
      setUp: (client) => {
        this.#unanswered.clear()
        this.#lastTag = 0
        client.request({ kind: 'confirm.select', noWait: false })
        client.setPrefetch(PREFETCH)
        client.consume(queue, { arguments: plainToTable(isStream ? { 'x-stream-offset': 'first' } : {}) })
      },
      confirmed: ({ kind, deliveryTag, multiple }) => {
        for (const [tag, publish] of this.#unanswered) {
          if (multiple ? tag > deliveryTag : tag !== deliveryTag) continue
          this.#unanswered.delete(tag)
          if (kind === 'basic.ack') publish.confirmedMs = vhost.world.nowMs
        }
      },
      delivered: (body, acknowledge) => {
        const publish = this.#publishes[Number(body)]
        if (publish !== undefined) publish.isDelivered = true
        acknowledge()
      },
    })
    this.#publishSteadily()
  }

  /** Whether every confirmed message has been delivered. */
  get isComplete(): boolean {
    return this.#publishes.every(({ confirmedMs, isDelivered }) => confirmedMs === undefined || isDelivered)
  }

  hasConfirmSince(sinceMs: number): boolean {
    return this.#publishes.some(({ sentMs, confirmedMs }) => sentMs >= sinceMs && confirmedMs !== undefined)
  }

  /** The confirm times of the publishes since then, ascending. An unanswered or nacked publish counts with its age. */
  waitsMs(sinceMs: number): readonly number[] {
    return this.#publishes
      .filter(({ sentMs }) => sentMs >= sinceMs)
      .map(({ sentMs, confirmedMs = this.#vhost.world.nowMs }) => Math.round(confirmedMs - sentMs))
      .sort((a, b) => a - b)
  }

  #publishSteadily(): void {
    if (!this.isPublishing) return
    const { world } = this.#vhost
    world.schedule(GAP_MS, () => this.#publishSteadily())
    if (!this.client.isOpen) return

    const publish = { sentMs: world.nowMs, confirmedMs: undefined, isDelivered: false }
    this.client.publish(this.queue, String(this.#publishes.length).padEnd(this.bodyBytes))
    this.#publishes.push(publish)
    this.#lastTag += 1
    this.#unanswered.set(this.#lastTag, publish)
  }
}
