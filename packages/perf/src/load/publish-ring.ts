/**
 * A ring of pre-encoded publishes in one buffer. Each slot is a basic.publish with its header and body frames. `stamp`
 * patches the sequence number and time into consecutive slots, the caller sends them with one write, and `release`
 * frees them when the write has finished. Routing keys alternate from slot to slot.
 */
import {
  ByteWriter,
  encodeBodyFrames,
  encodeContentHeader,
  encodeMethodFrame,
  FRAME_HEAD_BYTES,
  FRAME_OVERHEAD_BYTES,
} from '@warren/codec'
import { assert } from '@warren/kernel'
import { STAMP_BYTES, writeStamp, writeStampRun } from './stamp.ts'
import { stampProperties, USUAL_PROPERTIES } from './usual-properties.ts'

const SLOTS_MIN = 4
const SLOTS_MAX = 4096
const TIME_ORIGIN_MS = performance.timeOrigin

export interface PublishRingOptions {
  readonly channel: number
  readonly exchange: string
  /** At least one. */
  readonly routingKeys: readonly string[]
  readonly bodyBytes: number
  readonly persistent: boolean
  readonly hasProperties: boolean
  readonly frameBytesMax: number
  /** Distinguishes this run's messages from those of other runs. */
  readonly run: number
  /** Large enough for a few writes in flight, and small enough for the CPU cache. */
  readonly ringBytes: number
}

export class PublishRing {
  readonly buffer: Buffer
  readonly slots: number
  /** The range prepared by the last `stamp`. */
  start = 0
  end = 0
  /** The offset of each slot, followed by the end of the last. */
  readonly #offsets: Float64Array
  /** The offset at which each slot's header frame ends. */
  readonly #headerEnds: Float64Array
  /** False if the body is too short for a stamp. */
  readonly #hasStamps: boolean
  readonly #hasProperties: boolean
  #next = 0
  #busy = 0
  #sequence = 0

  constructor(options: PublishRingOptions) {
    assert(options.routingKeys.length > 0, 'a ring has a routing key')
    const writer = new ByteWriter(options.ringBytes)
    const body = Buffer.alloc(options.bodyBytes)
    const offsets: number[] = []
    const headerEnds: number[] = []
    const keys = options.routingKeys.length
    this.#hasStamps = options.bodyBytes >= STAMP_BYTES
    this.#hasProperties = options.hasProperties
    do {
      for (const routingKey of options.routingKeys) {
        offsets.push(writer.length)
        const headerEnd = encodePublish(writer, options, routingKey, body)
        headerEnds.push(headerEnd)
        if (this.#hasStamps) writeStampRun(writer.buffer, headerEnd + FRAME_HEAD_BYTES, options.run)
      }
    } while (
      offsets.length < Math.max(SLOTS_MIN, keys) ||
      (writer.length < options.ringBytes && offsets.length < SLOTS_MAX)
    )
    this.slots = offsets.length
    this.#offsets = Float64Array.from([...offsets, writer.length])
    this.#headerEnds = Float64Array.from(headerEnds)
    this.buffer = writer.toBuffer()
  }

  /** The number of slots that are not being written. */
  get free(): number {
    return this.slots - this.#busy
  }

  /** Prepares up to `wanted` publishes between `start` and `end`, and returns their number: 0 if no slot is free. */
  stamp(wanted: number, nowUs: number): number {
    const first = this.#next
    const count = Math.min(wanted, this.slots - this.#busy, this.slots - first)
    if (count <= 0) return 0
    const unixSeconds = Math.floor((TIME_ORIGIN_MS + nowUs / 1000) / 1000)
    for (let slot = first; slot < first + count; slot += 1) {
      const headerEnd = this.#headerEnds[slot] as number // Each slot has one.
      if (this.#hasStamps) writeStamp(this.buffer, headerEnd + FRAME_HEAD_BYTES, this.#sequence, nowUs)
      if (this.#hasProperties) stampProperties(this.buffer, headerEnd, this.#sequence, unixSeconds)
      this.#sequence += 1
    }
    this.start = this.#offsets[first] as number // Within bounds: first + count <= slots.
    this.end = this.#offsets[first + count] as number
    this.#next = first + count === this.slots ? 0 : first + count
    this.#busy += count
    return count
  }

  /** Frees the oldest `count` slots after they have been written. */
  release(count: number): void {
    assert(count <= this.#busy, 'more slots are released than were stamped')
    this.#busy -= count
  }
}

/** Appends one publish and returns the offset at which its header frame ends. */
function encodePublish(writer: ByteWriter, options: PublishRingOptions, routingKey: string, body: Buffer): number {
  const { channel, exchange, persistent, hasProperties, frameBytesMax } = options
  encodeMethodFrame(
    { kind: 'basic.publish', exchange, routingKey, mandatory: false, immediate: false },
    channel,
    writer,
  )
  const properties = { ...(hasProperties && USUAL_PROPERTIES), deliveryMode: persistent ? 2 : 1 }
  encodeContentHeader(properties, body.length, channel, writer)
  const headerEnd = writer.length
  encodeBodyFrames(body, channel, frameBytesMax - FRAME_OVERHEAD_BYTES, writer)
  return headerEnd
}
