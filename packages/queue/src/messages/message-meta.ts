/** A message's meta is one unsigned 32-bit number: body bytes * 8 + flags. */

/** The message is logged for this queue, so its removal needs a settle record. */
export const MESSAGE_LOGGED = 1
/** The message may have been delivered before. */
export const MESSAGE_REDELIVERED = 2
/** The message has a per-message TTL, which is stored in its head. */
export const MESSAGE_TIMED = 4

const FLAG_BITS = 3
/** One less than the largest body that the broker accepts. */
const BYTES_MAX = 2 ** (32 - FLAG_BITS) - 1

export function messageMeta(bodyBytes: number, flags: number): number {
  return ((Math.min(bodyBytes, BYTES_MAX) << FLAG_BITS) | flags) >>> 0
}

export function metaBytes(meta: number): number {
  return meta >>> FLAG_BITS
}
