/** The lengths of the frames that the node sends, for putting each into a WebSocket message of its own. */

/** Returns the length of the frame that begins at `start`, or `UNKNOWN` if `output` ends within its header. */
export type FrameLength = (output: Buffer, start: number) => number

export const UNKNOWN = 0

const LF = 0x0a
const STOMP_HEAD_END = Buffer.from('\n\n')
const STOMP_CONTENT_LENGTH = Buffer.from('\ncontent-length:')
/** A NUL and a line feed. */
const STOMP_TRAILER_BYTES = 2
const ZERO = 0x30

/** A line feed on its own is a heartbeat. The node gives every frame with a body a `content-length`, as its last header. */
export function stompFrameLength(output: Buffer, start: number): number {
  if (output[start] === LF) return 1
  const headEnd = output.indexOf(STOMP_HEAD_END, start)
  if (headEnd < 0) return UNKNOWN
  const lastLine = output.lastIndexOf(LF, headEnd - 1)
  const value = lastLine + STOMP_CONTENT_LENGTH.length
  let bodyBytes = 0
  if (lastLine > start && value < headEnd && STOMP_CONTENT_LENGTH.compare(output, lastLine, value) === 0) {
    for (let at = value; at < headEnd; at += 1) bodyBytes = bodyBytes * 10 + output.readUInt8(at) - ZERO
  }
  return headEnd - start + STOMP_HEAD_END.length + bodyBytes + STOMP_TRAILER_BYTES
}

/** The packet type is followed by the remaining length, seven bits in each byte (MQTT 5.0 §1.5.5). */
export function mqttPacketLength(output: Buffer, start: number): number {
  let remaining = 0
  for (let at = start + 1, shift = 0; at < output.length; at += 1, shift += 7) {
    const byte = output.readUInt8(at)
    remaining += (byte & 0x7f) << shift
    if (byte < 0x80) return at + 1 - start + remaining
  }
  return UNKNOWN
}

/** `AMQP`. Read as a size, it is far above the largest frame. */
const AMQP_PROTOCOL_HEADER = 0x414d5150
const AMQP_PROTOCOL_HEADER_BYTES = 8

export function amqp10FrameLength(output: Buffer, start: number): number {
  if (start + 4 > output.length) return UNKNOWN
  const size = output.readUInt32BE(start)
  return size === AMQP_PROTOCOL_HEADER ? AMQP_PROTOCOL_HEADER_BYTES : size
}
