/** Hot path: locates the fields of a basic.publish without allocating. */
import { readU32 } from '../bytes/integers.ts'

const EXCHANGE_OFFSET = 6 // Class, method and ticket come first.

/** The bits of the byte at `publishBitsOffset`. */
export const PUBLISH_MANDATORY = 1
export const PUBLISH_IMMEDIATE = 2
/** Only in stored content: the routing key is an MQTT topic. No client receives the bits. */
export const PUBLISH_FROM_MQTT = 0x80

/** Returns `class << 16 | method`, or 0 if the payload is shorter than four bytes. */
export function readMethodId(buffer: Buffer, payloadStart: number, payloadEnd: number): number {
  return payloadEnd - payloadStart < 4 ? 0 : readU32(buffer, payloadStart)
}

/** The offset of the exchange's length byte, where the wire form of the message begins. */
export function publishExchangeOffset(payloadStart: number): number {
  return payloadStart + EXCHANGE_OFFSET
}

/**
 * The offset of the byte with the mandatory and immediate bits, which follows the exchange and routing key. Returns -1
 * if the payload is not a well-formed basic.publish.
 */
export function publishBitsOffset(buffer: Buffer, payloadStart: number, payloadEnd: number): number {
  const exchange = payloadStart + EXCHANGE_OFFSET
  // Beyond the buffer this is NaN, and the comparison below fails.
  const routingKey = exchange + 1 + (buffer[exchange] as number)
  const bits = routingKey + 1 + (buffer[routingKey] as number)
  return bits === payloadEnd - 1 ? bits : -1
}
