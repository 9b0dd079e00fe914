/** What a queue knows of a message beside its place, in one unsigned 32-bit number: body bytes * 8 + flags. */

/** In the log under this queue's name: when it is gone, a settle record says so. */
export const MESSAGE_LOGGED = 1
/** Handed out before, or perhaps. */
export const MESSAGE_REDELIVERED = 2
/** It has a time to live of its own, which its head tells. */
export const MESSAGE_TIMED = 4

const FLAG_BITS = 3
/** One less than the largest body that the broker takes. */
const BYTES_MAX = 2 ** (32 - FLAG_BITS) - 1

export function messageMeta(bodyBytes: number, flags: number): number {
  return ((Math.min(bodyBytes, BYTES_MAX) << FLAG_BITS) | flags) >>> 0
}

export function metaBytes(meta: number): number {
  return meta >>> FLAG_BITS
}
