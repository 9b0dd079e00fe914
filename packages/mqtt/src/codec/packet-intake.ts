/**
 * Splits a connection's input into packets. Complete packets are handled in the transport's buffer. Only an incomplete
 * packet and input that arrives during a hold are copied, so an idle connection has no buffer, and memory follows the
 * bytes that have arrived rather than the length that a packet announces.
 */
import type { InputBuffer } from '@warren/session'
import { MqttError, malformed, Reason } from './mqtt-error.ts'
import { DISCONNECT, PINGREQ } from './packet-types.ts'

export interface PacketHandler {
  /** `first` is the packet's first byte. The bytes from `start` to `end` follow its fixed header, until the call returns. */
  packet(first: number, buffer: Buffer, start: number, end: number): void
  /** The start of a packet has arrived, and the rest has not. */
  packetBegun(first: number): void
  /** The input cannot be split, or a call above has thrown. */
  failed(thrown: unknown): void
}

const INCOMPLETE = -1
const PINGREQ_BYTES = 2

export class PacketIntake {
  /** The limit of a whole packet, fixed header included. */
  packetBytesMax: number
  /** Gets the announced size of an incomplete packet, and throws to refuse it. */
  checkIncomplete: ((bytes: number) => void) | undefined = undefined
  readonly #handler: PacketHandler
  readonly #pending: InputBuffer
  #holds = 0
  /** The waiting packets that `takePendingPings` has examined. */
  #scannedBytes = 0
  /** The input after the position that `#skipCompletePackets` has reached. */
  #unskippedBytes = 0
  #isSplitting = false
  #isStopped = false

  constructor(handler: PacketHandler, packetBytesMax: number, pending: InputBuffer) {
    this.#pending = pending
    this.#handler = handler
    this.packetBytesMax = packetBytesMax
  }

  get isPaused(): boolean {
    return this.#holds > 0
  }

  get pendingBytes(): number {
    return this.#pending.bytes
  }

  /** Whether a packet that waits is DISCONNECT. The packets are validated only when they are handled. */
  hasPendingDisconnect(): boolean {
    const { buffer, end } = this.#pending
    const at = this.#skipCompletePackets()
    return at < end && buffer[at] === DISCONNECT
  }

  /** Whether the last packet is incomplete. Input after a DISCONNECT does not count. */
  endsWithinPacket(): boolean {
    const { buffer, end } = this.#pending
    const at = this.#skipCompletePackets()
    return at < end && packetEnd(buffer, at, end) > end
  }

  /** Counts the waiting PINGREQ packets that no earlier call has counted. The handler never gets those. */
  takePendingPings(): number {
    const { buffer, start, end } = this.#pending
    let count = 0
    let at = start + this.#scannedBytes
    for (let next = packetEnd(buffer, at, end); next <= end; next = packetEnd(buffer, at, end)) {
      if (buffer[at] === DISCONNECT) break
      if (buffer[at] === PINGREQ && next - at === PINGREQ_BYTES) count += 1
      at = next
    }
    this.#scannedBytes = at - start
    return count
  }

  receive(chunk: Buffer, length: number): void {
    if (this.#isStopped) return
    if (this.#pending.bytes > 0) {
      this.#unskippedBytes += length
      this.#pending.append(chunk, 0, length)
      this.#splitPending()
      return
    }
    const handled = this.#split(chunk, 0, length)
    this.#unskippedBytes = length - handled
    if (handled < length && !this.#isStopped) this.#pending.append(chunk, handled, length)
  }

  /** No packet is handled until each hold has been followed by `resume`. */
  hold(): void {
    this.#holds += 1
  }

  resume(): void {
    this.#holds -= 1
    if (!this.#isSplitting) this.#splitPending()
  }

  /** Discards all present and future input. */
  stop(): void {
    this.#isStopped = true
    this.#pending.clear()
  }

  /** The offset of the first waiting packet that is incomplete or a DISCONNECT. Each packet is skipped only once. */
  #skipCompletePackets(): number {
    const { buffer, start, end } = this.#pending
    let at = Math.max(start, end - this.#unskippedBytes)
    while (at < end && buffer[at] !== DISCONNECT) {
      const next = packetEnd(buffer, at, end)
      if (next > end) break
      at = next
    }
    this.#unskippedBytes = end - at
    return at
  }

  #splitPending(): void {
    const pending = this.#pending
    if (pending.bytes > 0) pending.consumeUpTo(this.#split(pending.buffer, pending.start, pending.end))
  }

  /** Handles complete packets until a hold, and returns the offset of the first byte that was not handled. */
  #split(buffer: Buffer, start: number, end: number): number {
    let at = start
    this.#isSplitting = true
    try {
      while (at < end && this.#holds === 0 && !this.#isStopped) {
        const next = this.#handlePacket(buffer, at, end)
        if (next === INCOMPLETE) {
          this.#handler.packetBegun(buffer[at] as number) // at < end.
          break
        }
        at = next
      }
    } catch (thrown) {
      this.stop()
      this.#handler.failed(thrown)
    }
    this.#isSplitting = false
    return at
  }

  /** Returns the offset after the packet. */
  #handlePacket(buffer: Buffer, start: number, end: number): number {
    let body = start + 1
    let bodyBytes = 0
    for (let shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
      if (shift > 21) throw malformed('the remaining length is longer than four bytes')
      if (body === end) return INCOMPLETE
      byte = buffer[body] as number // body < end.
      if (byte === 0 && shift > 0) throw malformed('the remaining length is longer than necessary')
      bodyBytes |= (byte & 0x7f) << shift
      body += 1
    }
    const bytes = body - start + bodyBytes
    if (bytes > this.packetBytesMax)
      throw new MqttError(
        Reason.packetTooLarge,
        `the packet has ${bytes} bytes; the limit is ${this.packetBytesMax}`,
        'messageTooLarge',
      )
    if (bytes > end - start) {
      this.checkIncomplete?.(bytes)
      return INCOMPLETE
    }
    if (this.#scannedBytes > 0) {
      this.#scannedBytes -= bytes
      if (buffer[start] === PINGREQ && bytes === PINGREQ_BYTES) return start + bytes
    }
    this.#handler.packet(buffer[start] as number, buffer, body, start + bytes)
    return start + bytes
  }
}

/** The offset after the packet at `start`, without validation. It is above `end` if the packet is incomplete. */
function packetEnd(buffer: Buffer, start: number, end: number): number {
  let body = start + 1
  let bodyBytes = 0
  for (let shift = 0, byte = 0x80; byte >= 0x80 && shift <= 21; shift += 7) {
    if (body >= end) return end + 1
    byte = buffer[body] as number // body < end.
    bodyBytes |= (byte & 0x7f) << shift
    body += 1
  }
  return body + bodyBytes
}
