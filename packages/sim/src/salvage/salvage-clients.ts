/**
 * The clients of one start of a node: a publisher with confirms and an occasional consumer. They end with the
 * application.
 */
import { type ConfirmParts, type PartFailure, takeContent } from '@warren/broker'
import { ByteWriter, copyBody, encodeContent } from '@warren/codec'
import { MessageRef } from '@warren/kernel'
import type { QueueRecord } from '@warren/model'
import type { FlowGate } from '@warren/resources'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { bodyOf, idOf } from '../mirror/checks/message-copy.ts'
import type { World } from '../world/world.ts'
import type { SalvageLedger, SideName } from './salvage-ledger.ts'
import { STREAM_NAME } from './salvage-stream.ts'

const PUBLISH_MS_MAX = 25
const TAKE_MS_MAX = 200
const CONTENT = new ByteWriter()

interface SalvageClientsOptions {
  readonly world: World
  readonly ledger: SalvageLedger
  readonly host: SimBroker
  readonly side: () => SideName
  readonly isOver: () => boolean
  readonly takeChance: number
  readonly publishMsMax?: number
  /** While this holds, most publishes are skipped, because they take most of a seed's time. */
  readonly isSlow?: () => boolean
}

type Awaited = { readonly queue: string; readonly id: string; left: number; isFailed: boolean }

export class SalvageClients implements ConfirmParts {
  readonly #options: SalvageClientsOptions
  readonly #name: string
  readonly #awaited = new Map<number, Awaited>()
  readonly #message = new MessageRef()
  #sequence = 0
  #gate: FlowGate | undefined = undefined

  constructor(name: string, options: SalvageClientsOptions) {
    this.#name = name
    this.#options = options
    this.#act(options.publishMsMax ?? PUBLISH_MS_MAX, () => this.#publish())
    this.#act(TAKE_MS_MAX, () => this.#take())
  }

  expect(seqNo: number, parts: number): void {
    const awaited = this.#awaited.get(seqNo)
    if (awaited === undefined) return
    awaited.left = Math.max(parts, 1)
    if (parts === 0) this.partDone(seqNo)
  }

  partDone(seqNo: number): void {
    this.#part(seqNo, false)
  }

  partFailed(seqNo: number, failure: PartFailure): void {
    this.#options.host.recordNack(failure)
    this.#part(seqNo, true)
  }

  #part(seqNo: number, isFailed: boolean): void {
    const awaited = this.#awaited.get(seqNo)
    if (awaited === undefined) return
    awaited.left -= 1
    awaited.isFailed ||= isFailed
    if (awaited.left > 0) return
    this.#awaited.delete(seqNo)
    const { world, ledger } = this.#options
    world.note(awaited.isFailed ? 'nack' : 'confirm', awaited.queue, awaited.id)
    if (awaited.isFailed) ledger.failed += 1
    else ledger.confirm(awaited.queue, awaited.id)
  }

  #publish(): void {
    const { world, ledger, host, side, isSlow } = this.#options
    if (isSlow?.() === true && world.chance(0.9)) return
    const record = this.#anyQueue()
    if (record === undefined || this.#gate?.isShut === true) return
    for (let burst = world.chance(0.2) ? 12 : 1; burst > 0; burst -= 1) {
      this.#sequence += 1
      const queue = record.name
      const id = `${this.#name}:${this.#sequence}`
      ledger.publish(record, id, side())
      world.note('publish', queue, id)
      this.#awaited.set(this.#sequence, { queue, id, left: 1, isFailed: false })
      CONTENT.reset()
      const bytes = world.chance(0.02) ? 3_000 : 30 + world.random.below(60)
      const body = Buffer.from(bodyOf(id, bytes), 'latin1')
      encodeContent({ exchange: '', routingKey: queue, properties: { deliveryMode: 2 }, body }, CONTENT)
      const content = CONTENT.toBuffer()
      const targets = [host.directory.get(record)]
      const { dispatcher } = host.directory
      takeContent(this.#message, content, 0, content.length)
      this.#gate = dispatcher.publish(targets, 1, this.#message, this, this.#sequence)
    }
  }

  #take(): void {
    const { world, ledger, host, takeChance } = this.#options
    const record = this.#anyQueue()
    if (record === undefined || !world.chance(takeChance)) return
    for (let count = 1 + world.random.below(8); count > 0; count -= 1) {
      const queue = host.directory.get(record)
      queue.get(false, (result) => {
        if (!result.ok || result.value === undefined) return
        const { index, source, contentStart, contentEnd } = result.value
        const id = idOf(copyBody(source, contentStart, contentEnd))
        world.note('take', host.id, record.name, id, index)
        ledger.give(record.name, id)
        queue.settle(index, 'ack')
      })
    }
  }

  #anyQueue(): QueueRecord | undefined {
    const { world, host } = this.#options
    return world.pick([...host.metadata().queues()].filter(({ vhost, name }) => vhost === '/' && name !== STREAM_NAME))
  }

  #act(everyMsMax: number, run: () => void): void {
    const { world, host, isOver } = this.#options
    host.timers.after(world.between(0, everyMsMax), () => {
      if (isOver()) return
      if (host.takesRequests) run()
      this.#act(everyMsMax, run)
    })
  }
}

/** Reports to the ledger which messages are republished, and which of them a queue refuses. */
export function watchRepublishing({ directory: { dispatcher } }: SimBroker, ledger: SalvageLedger): void {
  const publish = dispatcher.publish.bind(dispatcher)
  dispatcher.publish = (targets, count, message, tracker, seqNo) => {
    // The probes have vhosts of their own.
    const queue = targets[0]?.record.vhost === '/' ? targets[0].record.name : undefined
    if (tracker === undefined || tracker instanceof SalvageClients || queue === undefined)
      return publish(targets, count, message, tracker, seqNo)
    const id = idOf(copyBody(message.source, message.contentStart, message.contentEnd))
    ledger.republished(queue, id)
    const watched: ConfirmParts = {
      expect: (offset, parts) => tracker.expect(offset, parts),
      partDone: (offset) => tracker.partDone(offset),
      partFailed: (offset, failure) => {
        ledger.refused(queue, id)
        tracker.partFailed(offset, failure)
      },
    }
    return publish(targets, count, message, watched, seqNo)
  }
}
