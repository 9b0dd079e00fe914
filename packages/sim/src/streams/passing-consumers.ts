/**
 * Consumers that each store one position under a name of their own, and ask for it again much later. The streams of
 * their runs have room for very few names, so the positions that retention has passed are dropped meanwhile.
 *
 * SIM-OFFSET-1 A consumer that has stored its position finds one on every node, and skips only removed messages.
 * SIM-OFFSET-2 A group never returns to a message before its stored position.
 * SIM-OFFSET-3 A new name has no position.
 */
import type { Stream } from '@warren/broker'
import { assert } from '@warren/kernel'
import { StreamDirectory } from '@warren/streams'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { World } from '../world/world.ts'
import type { StreamLedger } from './stream-ledger.ts'

/** The nodes' last batches and the publishers' claims take up to half of these. */
const NAMES_MAX = 12
const USER = 'passing'

interface Consumer {
  readonly name: string
  readonly stream: string
  /** An AMQP consumer's group, or a stream client that uses StoreOffset and QueryOffset. */
  readonly isGroup: boolean
  /** The offset of the first message that the consumer has not processed. */
  readonly position: number
}

export class PassingConsumers {
  readonly counts = { storedPositions: 0, returnsAfterDrop: 0 }
  readonly #world: World
  readonly #ledger: StreamLedger
  /** Those whose position was confirmed. */
  readonly #stored: Consumer[] = []

  constructor(world: World, ledger: StreamLedger) {
    this.#world = world
    this.#ledger = ledger
  }

  lowerLimit({ broker }: SimBroker): void {
    const { streams } = broker.directory
    assert(streams instanceof StreamDirectory, 'a simulated node has streams')
    streams.limits.namesMax = NAMES_MAX
  }

  /** A new consumer arrives at this node, or an earlier one returns. */
  visit(host: SimBroker, streamOf: (name: string) => Stream | undefined): void {
    const world = this.#world
    const returning = world.chance(0.4) ? world.pick(this.#stored) : undefined
    const history = world.pick(this.#ledger.histories)
    const stream = streamOf(returning?.stream ?? history?.name ?? '')
    if (stream === undefined || history === undefined) return

    if (returning !== undefined) this.#return(host, stream, returning)
    else if (history.messages.length > 0) {
      const position = 1 + world.random.below(history.messages.length)
      this.#arrive(host, stream, {
        name: host.nextName('c'),
        stream: history.name,
        isGroup: world.chance(0.5),
        position,
      })
    }
  }

  #arrive(host: SimBroker, stream: Stream, consumer: Consumer): void {
    const { name, position } = consumer
    const stored = (): void => {
      this.#world.note('position stored', name, position)
      this.counts.storedPositions += 1
      this.#stored.push(consumer)
    }
    stream.tracked('offset', name, (found) => {
      if (!found.ok) return
      if (found.value !== undefined)
        this.#world.fail(`SIM-OFFSET-3: the new consumer ${name} has the offset ${found.value}`)
      if (!consumer.isGroup) {
        stream.track([{ kind: 'offset', name, value: BigInt(position - 1) }], ({ ok }) => ok && stored(), USER)
        return
      }
      const request = { kind: 'position', group: name, start: position, user: USER } as const
      host.broker.streamGroups.request(
        stream,
        request,
        (reply) => reply.ok && reply.value.refusal === undefined && stored(),
      )
    })
  }

  #return(host: SimBroker, stream: Stream, consumer: Consumer): void {
    const { name } = consumer
    if (!consumer.isGroup) {
      stream.tracked('offset', name, (found) => {
        if (found.ok) this.#check(consumer, found.value === undefined ? undefined : Number(found.value) + 1)
      })
      return
    }
    const next = this.#ledger.history(consumer.stream).messages.length
    host.broker.streamGroups.request(stream, { kind: 'position', group: name, start: next, user: USER }, (reply) => {
      if (reply.ok && reply.value.refusal === undefined) this.#check(consumer, reply.value.position)
    })
  }

  #check({ name, stream, isGroup, position }: Consumer, found: number | undefined): void {
    const world: World = this.#world
    const history = this.#ledger.history(stream)
    world.note('position found', name, found)
    if (found === undefined) world.fail(`SIM-OFFSET-1: ${name} has lost its position ${position} in ${stream}`)
    if (isGroup && found < position) world.fail(`SIM-OFFSET-2: ${name} has returned from ${position} to ${found}`)
    for (let offset = position; offset < found; offset += 1) {
      if (!this.#ledger.mayBeRemoved(history, offset)) world.fail(`SIM-OFFSET-1: ${name} skips ${stream}:${offset}`)
    }
    if (found !== position) this.counts.returnsAfterDrop += 1
  }
}
