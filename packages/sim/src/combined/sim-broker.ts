import type { NodeId, NodeName, Timers } from '@warren/kernel'
import type { Metadata } from '@warren/model'
import { MqttService } from '@warren/mqtt-state'
import { Broker, DEFAULT_BROKER_CONFIG } from '@warren/session'
import { lowerSlices, type MirrorNode, type QueueParts } from '../cluster/mirror-node.ts'
import type { BrokerHost } from './client-context.ts'

/** A whole broker on one simulated node, from the start of the application to its end. */
export class SimBroker implements BrokerHost {
  readonly id: NodeId
  readonly broker: Broker
  readonly timers: Timers
  readonly #parts: QueueParts
  readonly #prefix: string
  #clientCount = 0
  #isEnded = false

  constructor({ id, incarnation, process, streams }: MirrorNode, parts: QueueParts) {
    const { random, unsyncedBytesMax } = parts
    this.id = id
    this.#parts = parts
    this.#prefix = `${id}${incarnation}`
    this.timers = {
      after: (delayMs, callback) => process.after(delayMs, () => this.#isEnded || callback()),
      soon: (callback) => process.soon(() => this.#isEnded || callback()),
    }
    this.broker = new Broker({
      extensions: [MqttService],
      ...parts,
      streams,
      timers: this.timers,
      incarnation,
      nodeName: `rabbit@${id}` as NodeName,
      config: { ...DEFAULT_BROKER_CONFIG, unsyncedBytesMax },
      secrets: { fill: (bytes) => bytes.set(bytes.map(() => random.below(256))) },
      hash: { verify: (_hash, password) => password === 'guest' },
    })
    lowerSlices(this.broker.turn, random)
  }

  metadata(): Metadata {
    return this.#parts.metadata.metadata
  }

  end(): void {
    this.#isEnded = true
  }

  /** For example `b2c7`: on node b in its second incarnation, a client of kind `c`, the seventh client. */
  nextName(kind: string): string {
    this.#clientCount += 1
    return `${this.#prefix}${kind}${this.#clientCount}`
  }

  /** Calls `act` at random intervals until the application ends. */
  repeat(gapMsMax: number, act: () => void): void {
    this.timers.after(1 + this.#parts.random.next() * (gapMsMax - 1), () => {
      act()
      this.repeat(gapMsMax, act)
    })
  }
}
