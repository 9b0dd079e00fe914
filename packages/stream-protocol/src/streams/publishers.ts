/**
 * The publishers of one connection. Each part of a Publish frame is validated before any of its entries is appended. Its
 * publishing ids wait in a ring until the stream has committed the part, so a message costs no object.
 */
import { readU32, writeU16, writeU32 } from '@warren/codec'
import { NumberRing } from '@warren/kernel'
import type { Lease, StreamEnd, StreamPublisher, StreamPublisherSink, StreamRequests } from '@warren/session'
import { COMMAND_BYTES, Code, Key, ProtocolError, SIZE_BYTES } from '../wire/commands.ts'
import type { FieldReader } from '../wire/field-reader.ts'
import { PUBLISHING_ID_BYTES, type PublishItems } from '../wire/publish-items.ts'
import { END_CODES } from '../wire/response-code.ts'
import type { CommandHost, EndStream } from './command-host.ts'

/** The size, the command, the publisher's id and the number of ids. */
const OUTCOME_HEAD_BYTES = SIZE_BYTES + COMMAND_BYTES + 5
/** A paused connection is read again when its unconfirmed entries have fallen to this share of the limit (RabbitMQ). */
const RESUME_SHARE = 0.75
/** Each half of an id takes 8 bytes in a ring, which may be half empty. */
const RING_BYTES_PER_HALF = 16

interface Publisher {
  readonly handle: StreamPublisher
  /** The high and the low half of each unconfirmed publishing id. */
  ids: NumberRing
  /** Pays for the ring, which does not shrink. */
  readonly lease: Lease
}

export class Publishers {
  readonly #host: CommandHost
  readonly #streams: StreamRequests
  readonly #endStream: EndStream
  readonly #byId = new Map<number, Publisher>()
  /** Why the broker ended a publisher whose id has not been declared again. */
  readonly #endCodes = new Map<number, number>()
  #unconfirmed = 0
  /** Set while the connection waits for confirms. */
  #resume: (() => void) | undefined = undefined

  constructor(host: CommandHost, streams: StreamRequests, endStream: EndStream) {
    this.#host = host
    this.#streams = streams
    this.#endStream = endStream
  }

  declare(fields: FieldReader): void {
    const { responder } = this.#host
    const [id, name, stream] = [fields.u8(), fields.string(), fields.string()]
    const isSame = ({ handle: { spec } }: Publisher): boolean => spec.name === name && spec.stream === stream
    if (this.#byId.has(id) || (name !== '' && [...this.#byId.values()].some(isSame))) {
      responder.code(Code.preconditionFailed)
      return
    }
    let publisher: Publisher
    const sink: StreamPublisherSink = {
      confirmed: (entries) => {
        this.#writeOutcome(id, publisher.ids, entries, Code.ok)
        this.#settled(entries)
      },
      ended: (reason: StreamEnd) => this.#endStream(stream, END_CODES[reason]),
    }
    this.#streams.openPublisher({ id, name, stream }, sink, (handle) => {
      publisher = { handle, ids: new NumberRing(), lease: this.#host.client.account.lease('subscription') }
      this.#byId.set(id, publisher)
      this.#endCodes.delete(id)
      responder.code(Code.ok)
    })
  }

  /** Unconfirmed entries get no answer any more, because the id may soon belong to another publisher. */
  delete(id: number): void {
    const publisher = this.#byId.get(id)
    this.#host.responder.code(publisher === undefined ? Code.publisherDoesNotExist : Code.ok)
    if (publisher === undefined) return
    this.#byId.delete(id)
    publisher.handle.close()
    publisher.lease.release()
    this.#settled(publisher.ids.size / 2)
  }

  /** Hot path. */
  publish(items: PublishItems): void {
    const publisher = this.#byId.get(items.publisherId)
    if (publisher === undefined) this.#refuse(items)
    else if (publisher.handle.admit(items.followsPart)) this.#append(publisher, items)
  }

  /** Ends the publishers of a stream, and refuses their unconfirmed entries. */
  end(stream: string, code: number): void {
    let refused = 0
    for (const [id, publisher] of this.#byId) {
      const { handle, ids } = publisher
      if (handle.spec.stream !== stream) continue
      this.#byId.delete(id)
      // After a deletion RabbitMQ answers as for any unknown publisher.
      if (code !== Code.streamDoesNotExist) this.#endCodes.set(id, code)
      handle.close(ids.size / 2)
      publisher.lease.release()
      refused += ids.size / 2
      this.#writeOutcome(id, ids, ids.size / 2, code)
    }
    this.#settled(refused)
  }

  /** Replaces the rings that have grown and are empty. */
  tick(): void {
    for (const publisher of this.#byId.values()) {
      if (publisher.lease.bytes === 0 || publisher.ids.size > 0) continue
      publisher.ids = new NumberRing()
      publisher.lease.resize(0)
    }
  }

  /** The connection has closed. */
  close(): void {
    for (const publisher of this.#byId.values()) publisher.lease.release()
  }

  #append(publisher: Publisher, items: PublishItems): void {
    const { handle, ids } = publisher
    while (items.next()) {
      const problem = handle.check(items)
      if (problem === undefined) continue
      if (problem !== 'batchFull')
        throw new ProtocolError(problem.isTooLarge ? Code.frameTooLarge : Code.preconditionFailed, problem.text)
      items.putBack()
      break
    }
    if (items.count === 0) return
    items.rewind()
    while (items.next()) {
      pushId(ids, items)
      handle.append(items)
    }
    // The connection's credits have admitted the entries.
    const ringBytes = ids.size * RING_BYTES_PER_HALF
    if (ringBytes > publisher.lease.bytes) publisher.lease.resizeAdmitted(ringBytes)
    this.#unconfirmed += items.count
    if (this.#unconfirmed >= this.#host.config.initialCredits) this.#resume ??= this.#host.pause()
    handle.endBatch()
  }

  #refuse(items: PublishItems): void {
    const ids = new NumberRing()
    while (items.next()) pushId(ids, items)
    const code = this.#endCodes.get(items.publisherId) ?? Code.publisherDoesNotExist
    this.#writeOutcome(items.publisherId, ids, items.count, code)
  }

  #settled(entries: number): void {
    this.#unconfirmed -= entries
    const resume = this.#resume
    if (resume === undefined || this.#unconfirmed > this.#host.config.initialCredits * RESUME_SHARE) return
    this.#resume = undefined
    // Waiting frames must not be appended while the stream is still reporting outcomes.
    this.#host.broker.services.timers.soon(resume)
  }

  /** Hot path. Sends PublishConfirm or PublishError for the oldest `count` ids. */
  #writeOutcome(publisherId: number, ids: NumberRing, count: number, code: number): void {
    if (count === 0) return
    const { output } = this.#host
    const isConfirm = code === Code.ok
    this.#host.responder.count(code)
    const itemBytes = isConfirm ? PUBLISHING_ID_BYTES : PUBLISHING_ID_BYTES + 2
    const bytes = OUTCOME_HEAD_BYTES + count * itemBytes
    output.reserve(bytes)
    const { buffer, offset } = output
    writeU32(buffer, offset, bytes - SIZE_BYTES)
    writeU16(buffer, offset + 4, isConfirm ? Key.publishConfirm : Key.publishError)
    writeU16(buffer, offset + 6, 1)
    buffer[offset + 8] = publisherId
    writeU32(buffer, offset + 9, count)
    for (let at = offset + OUTCOME_HEAD_BYTES; at < offset + bytes; at += itemBytes) {
      writeU32(buffer, at, ids.shift())
      writeU32(buffer, at + 4, ids.shift())
      if (!isConfirm) writeU16(buffer, at + PUBLISHING_ID_BYTES, code)
    }
    output.advance(bytes)
  }
}

function pushId(ids: NumberRing, { source, idAt }: PublishItems): void {
  ids.push(readU32(source, idAt))
  ids.push(readU32(source, idAt + 4))
}
