/** The constants of the fixed header (MQTT 5.0 §2.1). */

/** The protocol level: 3 is MQTT 3.1, 4 is MQTT 3.1.1. */
export type Version = 3 | 4 | 5

/** The first byte of each packet, with the flags that its type requires. Only PUBLISH has variable flags. */
export const CONNECT = 0x10
export const CONNACK = 0x20
export const PUBLISH = 0x30
export const PUBACK = 0x40
export const PUBREC = 0x50
export const PUBREL = 0x62
export const PUBCOMP = 0x70
export const SUBSCRIBE = 0x82
export const SUBACK = 0x90
export const UNSUBSCRIBE = 0xa2
export const UNSUBACK = 0xb0
export const PINGREQ = 0xc0
export const PINGRESP = 0xd0
export const DISCONNECT = 0xe0
export const AUTH = 0xf0

export const TYPE_MASK = 0xf0
export const FLAG_RETAIN = 0x01
export const FLAG_DUP = 0x08

/** The largest variable byte integer, and so the largest remaining length of a packet. */
export const VARINT_MAX = 268_435_455
/** The first byte and a remaining length of four bytes. */
export const FIXED_HEADER_BYTES_MAX = 5

export function varintBytes(value: number): number {
  if (value < 0x80) return 1
  if (value < 0x4000) return 2
  return value < 0x20_0000 ? 3 : 4
}

/** Writes a variable byte integer and returns the offset after it. */
export function writeVarint(target: Buffer, start: number, value: number): number {
  let at = start
  let rest = value
  while (rest >= 0x80) {
    target[at] = (rest & 0x7f) | 0x80
    at += 1
    rest >>>= 7
  }
  target[at] = rest
  return at + 1
}
