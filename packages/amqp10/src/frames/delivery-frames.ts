/**
 * Hot path: reads transfer, disposition and flow (AMQP 1.0 §2.7.4 to §2.7.6) into objects that are reused. Each `read`
 * starts after the descriptor, and leaves the reader at the end of the performative.
 */
import { bytesEnd, bytesStart, FormatCode, type Reader } from '@warren/amqp10-codec'
import { readU32 } from '@warren/codec'
import { ConnectionError } from './errors.ts'
import { Code } from './performatives.ts'

/** The value of a number field that is null or absent. */
export const ABSENT = -1
/** Stands for an id that Warren cannot have issued. */
const FOREIGN_TRANSACTION = 0

export class DeliveryState {
  /** The descriptor of the outcome, or `ABSENT`. */
  outcome = ABSENT
  transactionId = ABSENT
  /** The fields of the outcome `modified`. */
  hasFailed = false
  isUndeliverable = false
  /** A copy of the encoded map, unless it is empty. */
  annotations: Buffer | undefined = undefined

  clear(): void {
    this.outcome = this.transactionId = ABSENT
    this.hasFailed = this.isUndeliverable = false
    this.annotations = undefined
  }

  read(reader: Reader): void {
    if (reader.isNull()) return
    const code = reader.descriptor()
    const count = reader.list()
    const end = reader.compoundEnd
    if (code === Code.transactionalState && this.transactionId === ABSENT) {
      this.transactionId = count > 0 ? transactionIdAt(reader.buffer, reader.skip()) : FOREIGN_TRANSACTION
      if (count > 1) this.read(reader)
    } else if (code >= Code.accepted && code <= Code.modified) this.outcome = code
    else if (code !== Code.received) reader.fail('unknown delivery state')
    if (code === Code.modified) {
      this.hasFailed = count > 0 && reader.boolean(false)
      this.isUndeliverable = count > 1 && reader.boolean(false)
      const map = reader.position
      if (count > 2 && reader.map() > 0) this.annotations = Buffer.from(reader.buffer.subarray(map, reader.compoundEnd))
    }
    if (reader.position > end) reader.fail('a field extends beyond its delivery state')
    reader.position = end
  }
}

export class Transfer {
  handle = 0
  deliveryId = ABSENT
  isSettled = false
  hasMore = false
  isAborted = false
  readonly state = new DeliveryState()

  read(reader: Reader): this {
    const count = reader.list()
    const end = reader.compoundEnd
    this.handle = count > 0 ? uint(reader) : ABSENT
    this.deliveryId = count > 1 ? uint(reader) : ABSENT
    if (count > 2) reader.skip() // The tag matters only to a link that is resumed.
    if (count > 3) reader.skip() // As in RabbitMQ, every message is read as the standard format.
    this.isSettled = count > 4 && reader.boolean(false)
    this.hasMore = count > 5 && reader.boolean(false)
    if (count > 6) reader.skip() // Every link has the receiver settle mode `first`.
    this.state.clear()
    if (count > 7) this.state.read(reader)
    if (count > 8) reader.skip() // No link is resumed, so a resumed delivery is a new one.
    this.isAborted = count > 9 && reader.boolean(false)
    finish(reader, end, this.handle !== ABSENT)
    return this
  }
}

export class Disposition {
  isFromReceiver = false
  first = 0
  last = 0
  isSettled = false
  readonly state = new DeliveryState()

  read(reader: Reader): this {
    const count = reader.list()
    const end = reader.compoundEnd
    this.isFromReceiver = count > 0 && reader.boolean(false)
    this.first = count > 1 ? uint(reader) : ABSENT
    const last = count > 2 ? uint(reader) : ABSENT
    this.last = last === ABSENT ? this.first : last
    this.isSettled = count > 3 && reader.boolean(false)
    this.state.clear()
    if (count > 4) this.state.read(reader)
    finish(reader, end, this.first !== ABSENT)
    return this
  }
}

export class Flow {
  nextIncomingId = ABSENT
  incomingWindow = 0
  outgoingWindow = 0
  handle = ABSENT
  deliveryCount = ABSENT
  linkCredit = ABSENT
  isDrain = false
  isEcho = false

  read(reader: Reader): this {
    const count = reader.list()
    const end = reader.compoundEnd
    this.nextIncomingId = count > 0 ? uint(reader) : ABSENT
    this.incomingWindow = count > 1 ? uint(reader) : ABSENT
    if (count > 2) reader.skip() // Warren counts the client's transfers itself.
    this.outgoingWindow = count > 3 ? uint(reader) : ABSENT
    this.handle = count > 4 ? uint(reader) : ABSENT
    this.deliveryCount = count > 5 ? uint(reader) : ABSENT
    this.linkCredit = count > 6 ? uint(reader) : ABSENT
    if (count > 7) reader.skip() // `available` is only a hint.
    this.isDrain = count > 8 && reader.boolean(false)
    this.isEcho = count > 9 && reader.boolean(false)
    finish(reader, end, this.incomingWindow !== ABSENT)
    return this
  }
}

/** Warren's transaction ids are four bytes, and never 0. */
function transactionIdAt(buffer: Buffer, at: number): number {
  if (at < 0 || !FormatCode.isBinary(buffer[at])) return FOREIGN_TRANSACTION
  const start = bytesStart(buffer, at)
  return bytesEnd(buffer, at) - start === 4 ? readU32(buffer, start) : FOREIGN_TRANSACTION
}

function uint(reader: Reader): number {
  if (reader.isNull()) return ABSENT
  const value = reader.number(0)
  if (value >>> 0 !== value) reader.fail('expected a uint')
  return value
}

function finish(reader: Reader, end: number, hasMandatoryFields: boolean): void {
  if (!hasMandatoryFields) reader.fail('a mandatory field is missing')
  if (reader.position > end) reader.fail('a field extends beyond its performative')
  if (reader.error !== undefined) throw new ConnectionError('decode-error', reader.error)
  reader.position = end
}
