/**
 * The state of the inspection of messages that a quorum queue has taken back (I4 in inspecting-source.ts). It outlives a
 * run, because a message that RabbitMQ cannot convert ends the connection.
 */
import { bytesEnd, bytesStart, type Sections } from '@warren/amqp10-codec'
import { fingerprint, hashBytes } from '../carrying/tally.ts'

/** Beyond this, only the fingerprints of further messages are kept. */
const KEPT_BYTES_MAX = 32 * 1_048_576
const MESSAGES_MAX = 100_000
/** The same message has then failed twice, so every other one was read in between. */
const FAILURES_MAX = 2

export class Rotation {
  /** The messages that were returned and are not fetched yet, by the fingerprint of the body. */
  readonly #returned = new Map<string, Sections | undefined>()
  #keptBytes = 0
  #hasRepeated = false
  /** Single reads that ended the connection because RabbitMQ could not convert the message. */
  #failures = 0

  get isActive(): boolean {
    return this.#returned.size + this.#failures > 0
  }

  /** Whether the inspection has come round, so that the messages can be fetched. */
  get isComplete(): boolean {
    return this.#hasRepeated || this.#failures >= FAILURES_MAX || this.#returned.size >= MESSAGES_MAX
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
    this.#hasRepeated ||= this.#returned.has(key)
    this.#keptBytes += buffer.length
    this.#returned.set(key, this.#keptBytes > KEPT_BYTES_MAX ? undefined : sections)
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
    const sections = this.#returned.get(`${bytes} ${hash}`)
    const isInspected = isRedelivered && this.#returned.delete(`${bytes} ${hash}`)
    const isExpected = isInspected || (isRedelivered && this.#failures > 0)
    this.#hasRepeated = true
    if (!isInspected) this.#failures = 0
    if (!isExpected || !this.isActive) this.end()
    return isExpected ? { sections } : undefined
  }

  end(): void {
    this.#returned.clear()
    this.#keptBytes = 0
    this.#hasRepeated = false
    this.#failures = 0
  }
}
