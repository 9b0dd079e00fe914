/** The kinds of stream publishers: AMQP 0-9-1 connections, and named ones as the stream protocol has them. */
import type { PartFailure, Stream, StreamDone } from '@warren/broker'
import { ByteWriter, type Method, plainToTable } from '@warren/codec'
import { AmqpClient, type ClientListener } from '../clients/amqp-client.ts'
import type { SimBroker } from '../cluster/sim-broker.ts'
import { KEY_HEADER, type StreamContext, SUPER_STREAM } from './stream-context.ts'
import { markedId } from './stream-history.ts'

const CHANNEL = 1
const RESTARTING = 'restarting'
const KEYS = 6
const UNCONFIRMED_MAX = 12
/** The descriptor of an AMQP 1.0 data section, and the code of a binary with a 32-bit length. */
const DATA_SECTION = Buffer.from([0x00, 0x53, 0x75, 0xb0])

/** Publishes to the super stream by key, with confirms, and never repeats a message. */
export class KeyedPublisher implements ClientListener {
  state: 'opening' | 'open' | 'closed' = 'opening'
  readonly unanswered = new Set<number>()
  readonly #name: string
  readonly #context: StreamContext
  readonly #client: AmqpClient
  readonly #lastIds = new Map<string, string>()
  #sequence = 0

  constructor(name: string, host: SimBroker, context: StreamContext) {
    this.#name = name
    this.#context = context
    this.#client = new AmqpClient(host, this)
  }

  publish(): void {
    const { world, ledger } = this.#context
    if (this.state !== 'open' || this.#client.isPaused || this.unanswered.size >= UNCONFIRMED_MAX) return
    this.#sequence += 1
    const id = `${this.#name}:${this.#sequence}`
    const key = `k${world.random.below(KEYS)}`
    world.note('publish', id, key)
    ledger.published(id, key, this.#lastIds.get(key))
    this.#lastIds.set(key, id)
    this.unanswered.add(this.#sequence)
    const body = Buffer.from(markedId(id).padEnd(world.random.below(world.chance(0.05) ? 900 : 100)))
    this.#client.send(
      CHANNEL,
      { kind: 'basic.publish', exchange: SUPER_STREAM, routingKey: '', mandatory: false, immediate: false },
      { properties: { headers: plainToTable({ [KEY_HEADER]: key }) }, body },
    )
  }

  opened(): void {
    this.#client.send(CHANNEL, { kind: 'channel.open' })
    this.#client.send(CHANNEL, { kind: 'confirm.select', noWait: false })
  }

  received(_channel: number, method: Method): void {
    const { ledger } = this.#context
    if (method.kind === 'confirm.select-ok') this.state = 'open'
    if (method.kind !== 'basic.ack' && method.kind !== 'basic.nack') return
    for (const sequence of this.unanswered) {
      if (sequence > method.deliveryTag || (sequence < method.deliveryTag && !method.multiple)) continue
      this.unanswered.delete(sequence)
      if (method.kind === 'basic.ack') ledger.confirmed(`${this.#name}:${sequence}`)
      else ledger.counts.failed += 1
    }
  }

  closed(reason: string): void {
    this.#context.world.note('closed', this.#name, reason)
    this.state = 'closed'
    this.unanswered.clear()
  }
}

/**
 * Numbers its messages, and moves from node to node. On each node, and after a failure, it starts again at its first
 * unconfirmed message, while its earlier copies may still be on their way.
 */
export class NamedPublisher {
  readonly stream: string
  readonly #name: string
  readonly #context: StreamContext
  #created = 0
  #confirmed = 0
  /** The handle in use, and the number of messages sent through it or confirmed before. */
  #session: { readonly handle: Stream; sent: number } | undefined = undefined

  constructor(name: string, stream: string, context: StreamContext) {
    this.#name = name
    this.stream = stream
    this.#context = context
  }

  get unconfirmed(): number {
    return this.#created - this.#confirmed
  }

  leave(): void {
    this.#session = undefined
  }

  create(count: number): void {
    for (let left = count; left > 0; left -= 1) {
      this.#created += 1
      this.#context.ledger.published(`${this.#name}:${this.#created}`)
    }
  }

  publish(handle: Stream, host: SimBroker): void {
    const { world, ledger, isDraining } = this.#context
    const isElsewhere = this.#session !== undefined && this.#session.handle !== handle
    if (!handle.takesPublishes || (isElsewhere && !world.chance(0.1))) return
    const session = this.#session?.handle === handle ? this.#session : { handle, sent: this.#confirmed }
    this.#session = session
    if (!isDraining && this.unconfirmed <= UNCONFIRMED_MAX) this.create(1 + world.random.below(3))
    if (session.sent === this.#created) return
    world.note('publish named', this.#name, session.sent + 1, this.#created)
    for (; session.sent < this.#created; session.sent += 1)
      appendEntry(handle, this.#name, session.sent + 1, `${this.#name}:${session.sent + 1}`)
    const partFailed = (_count: number, failure: PartFailure): void => {
      host.recordNack(failure)
      ledger.counts.failed += 1
      if (this.#session === session) this.#session = undefined
    }
    // After a failure, later confirms of the session say nothing about the messages before them.
    const partDone = (count: number): void => {
      if (this.#session !== session) return
      for (; this.#confirmed < count; this.#confirmed += 1) ledger.confirmed(`${this.#name}:${this.#confirmed + 1}`)
    }
    handle.confirm({ expect() {}, partDone, partFailed }, session.sent)
  }
}

/**
 * One node's instance of an application that runs on every node under one name. Each start claims the name, and continues
 * after the stored sequence with new messages. It publishes until it is fenced, whatever the other instances do.
 */
export class RestartingPublisher {
  readonly #host: SimBroker
  readonly #context: StreamContext
  /** `lastId` is undefined until the stream has reported its sequence. */
  #run: { readonly handle: Stream; release(): void; lastId: number | undefined } | undefined = undefined

  constructor(host: SimBroker, context: StreamContext) {
    this.#host = host
    this.#context = context
  }

  publish(handle: Stream): void {
    const { world, ledger } = this.#context
    const run = this.#run
    if (run === undefined) {
      if (world.chance(0.1)) this.#start(handle)
      return
    }
    if (run.lastId === undefined || !run.handle.takesPublishes) return

    const id = this.#host.nextName(RESTARTING)
    run.lastId += 1
    world.note('publish restarting', id, run.lastId)
    ledger.published(id)
    appendEntry(run.handle, RESTARTING, run.lastId, id)
    const partDone = (): void => {
      if (this.#run === run) ledger.confirmed(id)
    }
    const partFailed = (_number: number, failure: PartFailure): void => {
      this.#host.recordNack(failure)
      this.#end(run)
    }
    run.handle.confirm({ expect() {}, partDone, partFailed }, 0)
  }

  leave(): void {
    if (this.#run !== undefined) this.#end(this.#run)
  }

  #start(handle: Stream): void {
    const claimed: StreamDone<void> = (result) => {
      if (!result.ok) return this.#end(run)
      handle.tracked('sequence', RESTARTING, (sequence) => {
        if (sequence.ok) run.lastId = Number(sequence.value ?? 0)
        else this.#end(run)
      })
    }
    const release = handle.claimPublisher(RESTARTING, { claimed, fenced: () => this.#end(run) })
    const run = { handle, release, lastId: undefined as number | undefined }
    this.#run = run
  }

  #end(run: { release(): void }): void {
    run.release()
    if (this.#run === run) this.#run = undefined
  }
}

function appendEntry(handle: Stream, publisher: string, publishingId: number, id: string): void {
  const body = Buffer.from(markedId(id))
  const writer = new ByteWriter(64)
  writer.u64(publishingId)
  writer.u32(DATA_SECTION.length + 4 + body.length)
  writer.bytes(DATA_SECTION)
  writer.longBytes(body)
  handle.append(publisher, writer.buffer, 8, writer.length, 0, -1, -1)
}
