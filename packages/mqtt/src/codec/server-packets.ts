/** Encodes the packets that the server sends, except PUBLISH (`DeliveryWriter`). */
import { ByteWriter, writeU16 } from '@warren/codec'
import type { Outbox } from '@warren/session'
import { Reason } from './mqtt-error.ts'
import {
  CONNACK,
  DISCONNECT,
  FIXED_HEADER_BYTES_MAX,
  PINGRESP,
  SUBACK,
  type Version,
  varintBytes,
  writeVarint,
} from './packet-types.ts'
import { NO_PROPERTIES, type Properties, writePropertyList } from './properties.ts'

export type Output = Pick<Outbox, 'buffer' | 'offset' | 'reserve' | 'advance' | 'append' | 'appendView'>

export const PINGRESP_PACKET: Uint8Array = Uint8Array.of(PINGRESP, 0)
const ACK_BYTES_MAX = 5

/** Of the reasons that may end a connection at any time, those that only one of the two packets can carry. */
const DISCONNECT_ONLY: readonly Reason[] = [
  Reason.serverShuttingDown,
  Reason.sessionTakenOver,
  Reason.administrativeAction,
]
const CONNACK_ONLY: readonly Reason[] = [Reason.badUserNameOrPassword, Reason.serverUnavailable]

/** The return codes of a CONNACK in MQTT 3.1 and 3.1.1, as RabbitMQ maps them. */
const RETURN_CODES: ReadonlyMap<Reason, number> = new Map([
  [Reason.success, 0],
  [Reason.unsupportedProtocolVersion, 1],
  [Reason.clientIdNotValid, 2],
  [Reason.serverUnavailable, 3],
  [Reason.badUserNameOrPassword, 4],
  [Reason.notAuthorized, 5],
  [Reason.quotaExceeded, 5],
  [Reason.connectionRateExceeded, 3], // Many clients stop retrying after code 5, which means "not authorized".
])

/** Hot path. Writes PUBACK, PUBREC, PUBREL or PUBCOMP. Before MQTT 5.0 the reason must be 0. */
export function writeAck(output: Output, first: number, packetId: number, reason: number): void {
  output.reserve(ACK_BYTES_MAX)
  const { buffer, offset } = output
  const bodyBytes = reason === 0 ? 2 : 3
  buffer[offset] = first
  buffer[offset + 1] = bodyBytes
  writeU16(buffer, offset + 2, packetId)
  buffer[offset + 4] = reason
  output.advance(2 + bodyBytes)
}

/** As `writeAck`, with properties, which only MQTT 5.0 has. */
export function encodeAck(first: number, packetId: number, reason: Reason, properties: Properties): Buffer {
  return encodePacket(first, [packetId >>> 8, packetId & 0xff, reason], properties, [])
}

/** Undefined if the version has no return code for the reason: the connection then closes without a response. */
export function encodeConnack(
  version: Version,
  cause: Reason,
  isSessionPresent: boolean,
  properties: Properties,
): Buffer | undefined {
  const reason = DISCONNECT_ONLY.includes(cause) ? Reason.serverUnavailable : cause
  // MQTT 3.1 has no Session Present flag.
  const flags = isSessionPresent && version !== 3 ? 1 : 0
  if (version === 5) return encodePacket(CONNACK, [flags, reason], properties, [])
  const code = RETURN_CODES.get(reason)
  return code === undefined ? undefined : encodePacket(CONNACK, [flags, code], undefined, [])
}

/** Encodes SUBACK or UNSUBACK from the reason codes of MQTT 5.0. */
export function encodeFilterAck(first: number, version: Version, packetId: number, reasons: readonly number[]): Buffer {
  const head = [packetId >>> 8, packetId & 0xff]
  if (version === 5) return encodePacket(first, head, NO_PROPERTIES, reasons)
  const codes = first === SUBACK ? reasons.map((reason) => Math.min(reason, Reason.unspecifiedError)) : []
  return encodePacket(first, head, undefined, codes)
}

/** Only MQTT 5.0 has a DISCONNECT from the server. */
export function encodeDisconnect(cause: Reason, properties: Properties): Buffer {
  const reason = CONNACK_ONLY.includes(cause) ? Reason.unspecifiedError : cause
  return encodePacket(DISCONNECT, [reason], properties, [])
}

function encodePacket(
  first: number,
  head: readonly number[],
  properties: Properties | undefined,
  payload: readonly number[],
): Buffer {
  const list = new ByteWriter(32)
  writePropertyList(properties ?? NO_PROPERTIES, list)
  const bodyBytes =
    head.length + (properties === undefined ? 0 : varintBytes(list.length) + list.length) + payload.length
  const packet = Buffer.allocUnsafe(FIXED_HEADER_BYTES_MAX + bodyBytes)
  packet[0] = first
  let at = writeVarint(packet, 1, bodyBytes)
  packet.set(head, at)
  at += head.length
  if (properties !== undefined) at = writeVarint(packet, at, list.length)
  at += list.buffer.copy(packet, at, 0, list.length)
  packet.set(payload, at)
  return packet.subarray(0, at + payload.length)
}
