/**
 * The properties that `--properties` gives each message, as applications usually set them. The message id and the trace
 * id differ from message to message, so that a broker cannot reuse the work that it did for the previous header.
 */
import { type BasicProperties, plainToTable, writeU64 } from '@warren/codec'

const HEX_DIGITS = Buffer.from('0123456789abcdef')
/** Both ids end with the sequence number in this many hexadecimal digits. */
const SEQUENCE_DIGITS = 8
const MESSAGE_ID = '3f2b8c1e-7d4a-4e96-b5c0-91a700000000'
const TRACE_ID = '4bf92f3577b34da6a3ce929d00000000'

/**
 * Distances from the end of the header frame. The frame ends with the trace id, the delivery mode, the length and text
 * of the message id, the timestamp, and the frame's end marker.
 */
const TIMESTAMP_DISTANCE = 8 + 1
const TRACE_ID_END_DISTANCE = 1 + 1 + MESSAGE_ID.length + TIMESTAMP_DISTANCE

export const USUAL_PROPERTIES: BasicProperties = {
  contentType: 'application/json',
  headers: plainToTable({ 'event-type': 'order.created', version: 2, 'trace-id': TRACE_ID }),
  messageId: MESSAGE_ID,
  timestamp: 0,
}

/** Updates the ids and the timestamp of a header frame that has `USUAL_PROPERTIES` and a delivery mode. */
export function stampProperties(buffer: Buffer, frameEnd: number, sequence: number, unixSeconds: number): void {
  for (let place = 0; place < SEQUENCE_DIGITS; place += 1) {
    const digit = HEX_DIGITS[(sequence >>> (4 * place)) & 15] as number // The index is below 16.
    buffer[frameEnd - TIMESTAMP_DISTANCE - 1 - place] = digit
    buffer[frameEnd - TRACE_ID_END_DISTANCE - 1 - place] = digit
  }
  writeU64(buffer, frameEnd - TIMESTAMP_DISTANCE, unixSeconds)
}
