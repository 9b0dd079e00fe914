/**
 * The state of the inspection of messages that a quorum queue has taken back (INSPECT-4 in inspecting-source.ts). It
 * outlives a run, because a message that RabbitMQ cannot convert ends the connection.
 */
import { bytesEnd, bytesStart, type Sections } from '@warren/amqp10-codec'
import { fingerprint, hashBytes } from '../carrying/tally.ts'
import { deliveryCountOf } from './deliveries.ts'

/** Beyond this, only the fingerprints of further messages are kept. */
const KEPT_BYTES_MAX = 32 * 1_048_576
const MESSAGES_MAX = 100_000
/** An estimate of the heap that the entries of one message take. */
const ENTRY_BYTES = 300
/** The same message has then failed twice, so every other one was read in between. */
const FAILURES_MAX = 2

/** Ends the inspection of equal messages if a broker does not count their returns. */
const EQUAL_BODIES_MAX = 4_096

interface Returned {
  /** A hash of the properties and the body. */
  readonly identity: number
  readonly sections: Sections | undefined
}

export class Rotation {
  /** The messages that were returned and are not fetched yet, by the fingerprint of the body, in the queue's order. */
  readonly #returned = new Map<string, Returned[]>()
  /** The identity and delivery count with which each of them comes round. */
  readonly #expected = new Set<string>()
  #count = 0
  #keptBytes = 0
  #hasRepeated = false
  /** Single reads that ended the connection because RabbitMQ could not convert the message. */
  #failures = 0

  get isActive(): boolean {
    return this.#returned.size + this.#failures > 0
  }

  /** Whether the inspection has come round, so that the messages can be fetched. */
  get isComplete(): boolean {
    return this.#hasRepeated || this.#failures >= FAILURES_MAX || this.#count >= MESSAGES_MAX
  }

  get heldBytes(): number {
    return this.#keptBytes + this.#count * ENTRY_BYTES
  }

  failed(): void {
    this.#failures += 1
  }

  /** The message must have one data section. */
  returned(sections: Sections): void {
    const { buffer } = sections
    const value = sections.sectionValue(sections.body)
    const [start, end] = [bytesStart(buffer, value), bytesEnd(buffer, value)]
    const key = `${end - start} ${hashBytes(buffer, start, end)}`
    const bare = [sections.properties, sections.applicationProperties].find((at) => at >= 0) ?? start
    const identity = hashBytes(buffer, bare, end)
    const deliveryCount = deliveryCountOf(sections)
    const equals = this.#returned.get(key) ?? []
    // A classic queue counts no deliveries, and delivers the returned message next.
    const mayRepeat = deliveryCount === 0 || this.#expected.has(`${identity} ${deliveryCount}`)
    const at = mayRepeat ? equals.findIndex((one) => one.identity === identity) : -1
    this.#hasRepeated ||= at >= 0 || equals.length >= EQUAL_BODIES_MAX
    if (at >= 0) equals.splice(at, 1)
    this.#expected.add(`${identity} ${deliveryCount + 1}`)
    this.#count += 1
    const isKept = this.#keptBytes + buffer.length <= KEPT_BYTES_MAX
    if (isKept) this.#keptBytes += buffer.length
    equals.push({ identity, sections: isKept ? sections : undefined })
    this.#returned.set(key, equals)
  }

  /**
   * Takes the body frames of a fetched message. Returns undefined, and ends the rotation, if the message was neither
   * inspected nor is the one that could not be.
   */
  fetched(
    frames: Buffer,
    start: number,
    end: number,
    isRedelivered: boolean,
  ): { sections?: Sections | undefined } | undefined {
    const { bytes, hash } = fingerprint(frames, start, end)
    const equals = this.#returned.get(`${bytes} ${hash}`)
    const isInspected = isRedelivered && equals !== undefined
    const sections = isInspected ? equals.shift()?.sections : undefined
    if (equals?.length === 0) this.#returned.delete(`${bytes} ${hash}`)
    const isExpected = isInspected || (isRedelivered && this.#failures > 0)
    this.#hasRepeated = true
    if (!isInspected) this.#failures = 0
    if (!isExpected || !this.isActive) this.end()
    return isExpected ? { sections } : undefined
  }

  end(): void {
    this.#returned.clear()
    this.#expected.clear()
    this.#count = 0
    this.#keptBytes = 0
    this.#hasRepeated = false
    this.#failures = 0
  }
}
