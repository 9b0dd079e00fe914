/**
 * Sends the records of `Amqp10Publisher` in their order, each over the link of its address, as credit allows. Records
 * without an address go to an AMQP 0-9-1 connection. Two connections keep no order between them, so the protocol
 * changes only when every earlier publish is settled.
 */
import { Code } from '@warren/amqp10'
import { ByteWriter, readU16, readU32 } from '@warren/codec'
import { errorMessage } from '@warren/kernel'
import type { Destination } from '../carrying/ends.ts'
import { OpenTags } from '../carrying/open-tags.ts'
import { addressOf, ONE_QUEUE } from '../carrying/repeats.ts'
import type { Amqp10ClientConnection } from '../client/amqp10-connection.ts'
import type { ClientLink } from '../client/amqp10-session.ts'
import type { ClientConnection } from '../client/client-connection.ts'
import type { ConnectionOwner } from '../client/frame-reader.ts'

interface Amqp10DestinationOptions {
  /** Called when the first AMQP 1.0 message is due, or by `attach`. */
  connect(): Promise<Amqp10ClientConnection>
  /** In confirm mode. */
  readonly basic: ClientConnection | undefined
  /** The broker has accepted this many messages over AMQP 1.0. */
  accepted(count: number): void
}

/** Half of the links that RabbitMQ allows in a session. An address includes the routing key, so there may be more. */
const LINKS_MAX = 128
const ID_RANGE = 2 ** 32

export class Amqp10Destination implements Destination {
  out = new ByteWriter()
  readonly #options: Amqp10DestinationOptions
  readonly #links = new Map<string, ClientLink>()
  readonly #open = new OpenTags()
  /** Buffers of whole records. */
  readonly #waiting: Buffer[] = []
  #waitingBytes = 0
  /** Offsets in the first buffer: of the next record, and of the rest of its message if a part was sent. */
  #record = 0
  #rest = -1
  #connection: Amqp10ClientConnection | undefined
  #owner: ConnectionOwner | undefined
  #isAttaching = false
  /** An empty record waits for its confirm. */
  #isSkipping = false
  /** Of the link that was attached last. Without `basic` there is only one. */
  #messageBytesMax = Number.POSITIVE_INFINITY
  /** The protocol of the unsettled publishes. */
  #isBasic = false
  /** The numbers of publishes sent over each protocol. Empty records count as basic, because they have no id. */
  #basicCount = 0
  #amqp10Count = 0

  constructor(options: Amqp10DestinationOptions) {
    this.#options = options
  }

  get frameBytesMax(): number {
    return this.#options.basic?.frameBytesMax ?? this.#messageBytesMax
  }

  get unsentBytes(): number {
    const sending = (this.#connection?.unsentBytes ?? 0) + (this.#options.basic?.unsentBytes ?? 0)
    return this.out.length + this.#waitingBytes - this.#record + sending
  }

  get wasRefused(): boolean {
    return this.#connection?.wasRefused === true || this.#options.basic?.wasRefused === true
  }

  addressOf(record: Buffer): string {
    const start = 6 + readU16(record, 4)
    if (start === 6) return addressOf(record.subarray(start))
    const address = record.toString('utf8', 6, start)
    return address.startsWith('/queues/') ? ONE_QUEUE : address
  }

  /** Rejects if the broker refuses the address. */
  async attach(address: string, isPatient = false): Promise<void> {
    this.#connection ??= await this.#connect()
    const connection = this.#connection
    if (this.#links.size === LINKS_MAX) {
      await connection.until(() => this.#open.size === 0)
      await Promise.all(Array.from(this.#links.values(), (link) => connection.session.detach(link)))
      this.#links.clear()
    }
    const link = await connection.session.attach({ isReceiver: false, address, isPatient })
    this.#links.set(address, link)
    this.#messageBytesMax = link.messageBytesMax
  }

  listen(owner: ConnectionOwner): void {
    this.#owner = owner
    this.#options.basic?.listen({
      ...owner,
      settled: (tag, multiple, positive) => {
        if (this.#isBasic) this.#settle(tag + this.#amqp10Count, multiple, positive)
      },
      turnEnded: () => this.#turnEnded(),
      lost: (reason) => this.#lose(reason),
    })
    if (this.#connection !== undefined) this.#follow(this.#connection)
  }

  flush(): void {
    if (this.out.length > 0) {
      this.#waiting.push(this.out.view())
      this.#waitingBytes += this.out.length
      this.out = new ByteWriter()
    }
    for (let buffer = this.#waiting[0]; buffer !== undefined && this.#send(buffer); buffer = this.#waiting[0]) {
      if (this.#record < buffer.length) continue
      this.#waiting.shift()
      this.#waitingBytes -= buffer.length
      this.#record = 0
    }
    this.#options.basic?.flush()
    this.#connection?.flush()
  }

  async #connect(): Promise<Amqp10ClientConnection> {
    const connection = await this.#options.connect()
    if (this.#owner !== undefined) this.#follow(connection)
    return connection
  }

  #follow(connection: Amqp10ClientConnection): void {
    connection.listen({
      delivered: () => undefined,
      settled: (first, last, { outcome }) => {
        if (this.#isBasic) return
        // Delivery ids wrap, and those of unsettled deliveries lie just below the next one.
        const next = connection.session.nextDeliveryId
        const numberOf = (id: number): number => next - (((next % ID_RANGE) - id) >>> 0) + 1 + this.#basicCount
        const from = Math.max(this.#open.low + 1, numberOf(first))
        const to = numberOf(last)
        const positive = outcome === Code.accepted
        const before = this.#open.size
        if (from === this.#open.low + 1) this.#settle(to, true, positive)
        else for (let number = from; number <= to; number += 1) this.#settle(number, false, positive)
        if (positive) this.#options.accepted(before - this.#open.size)
      },
      turnEnded: () => this.#turnEnded(),
      drained: () => this.#owner?.drained(),
      lost: (reason) => this.#lose(reason),
    })
  }

  #settle(number: number, multiple: boolean, positive: boolean): void {
    if (this.#open.settle(number, multiple) > 0) this.#owner?.settled(number, multiple, positive)
  }

  #turnEnded(): void {
    this.flush()
    this.#owner?.turnEnded()
  }

  #lose(reason: string): void {
    const owner = this.#owner
    this.#owner = undefined
    owner?.lost(reason)
  }

  /** Sends the next record. Returns false if it has to wait. */
  #send(buffer: Buffer): boolean {
    const record = this.#record
    const start = record + 6 + readU16(buffer, record + 4)
    const end = record + 4 + readU32(buffer, record)
    if (this.#isSkipping) return false
    if (end === record + 6) return this.#skip(end)
    const basic = start === record + 6 ? this.#options.basic : undefined
    const isBasic = basic !== undefined
    if (this.#owner === undefined || (isBasic !== this.#isBasic && this.#open.size > 0)) return false
    this.#isBasic = isBasic
    if (isBasic) {
      basic.out.range(buffer, start, end)
      this.#basicCount += 1
    } else {
      const link = this.#linkTo(buffer.toString('utf8', record + 6, start))
      if (link === undefined || this.#connection === undefined) return false
      this.#rest = this.#connection.session.send(link, buffer, start, Math.max(start, this.#rest), end)
      if (this.#rest < end) return false
      this.#rest = -1
      this.#amqp10Count += 1
    }
    this.#open.open()
    this.#record = end
    return true
  }

  /** Confirms an empty record, once every earlier publish is settled. The owner is not called from within `flush`. */
  #skip(end: number): boolean {
    if (this.#open.size > 0) return false
    this.#isSkipping = true
    this.#basicCount += 1
    this.#open.open()
    this.#record = end

    const confirm = (): void => {
      this.#isSkipping = false
      this.#settle(this.#basicCount + this.#amqp10Count, false, true)
      this.#turnEnded()
    }
    Promise.resolve()
      .then(confirm)
      .catch((error: unknown) => this.#lose(errorMessage(error)))
    return true
  }

  /** Undefined until the link is attached. */
  #linkTo(address: string): ClientLink | undefined {
    if (this.#isAttaching) return undefined
    const link = this.#links.get(address)
    if (link !== undefined) return link
    this.#isAttaching = true
    this.attach(address, true).then(
      () => {
        this.#isAttaching = false
        this.#turnEnded()
      },
      (error: unknown) => this.#lose(errorMessage(error)),
    )
    return undefined
  }
}
