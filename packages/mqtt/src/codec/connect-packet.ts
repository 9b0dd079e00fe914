/** Decodes CONNECT (MQTT 5.0 §3.1), in two steps, because the version decides the form of an error's response. */
import type { Qos } from '@warren/mqtt-state'
import type { MqttFieldReader } from './field-reader.ts'
import { MessageView } from './message-view.ts'
import { MqttError, malformed, protocolError, Reason } from './mqtt-error.ts'
import type { Version } from './packet-types.ts'
import { NO_PROPERTIES, type Properties, readProperties } from './properties.ts'

const FLAG_RESERVED = 0x01
const FLAG_CLEAN_START = 0x02
const FLAG_WILL = 0x04
const FLAG_WILL_RETAIN = 0x20
const FLAG_PASSWORD = 0x40
const FLAG_USER = 0x80
/** Mosquitto's bridges set this bit of the protocol level (`try_private`). */
const LEVEL_BRIDGE = 0x80

export interface ProtocolLevel {
  readonly version: Version
  /** All subscriptions of a bridge have the options No Local and Retain As Published. */
  readonly isBridge: boolean
}

/** The binary fields and the will are views of the packet's buffer. */
export interface ConnectPacket {
  readonly cleanStart: boolean
  readonly keepAliveSeconds: number
  readonly properties: Properties
  readonly clientId: string
  readonly will: MessageView | undefined
  readonly user: string | undefined
  readonly password: Buffer | undefined
}

export function readProtocolLevel(reader: MqttFieldReader): ProtocolLevel {
  const name = reader.text()
  if (name !== 'MQTT' && name !== 'MQIsdp') throw malformed('the protocol name is not MQTT')
  const level = reader.u8()
  const version = level & ~LEVEL_BRIDGE
  const isBridge = version !== level
  if (name === 'MQIsdp' && version === 3) return { version, isBridge }
  if (name === 'MQTT' && (version === 4 || (version === 5 && !isBridge))) return { version, isBridge }
  throw new MqttError(Reason.unsupportedProtocolVersion, `${name} has no protocol level ${level}`, 'protocolError')
}

/** Reads the fields after the protocol level. */
export function readConnect(reader: MqttFieldReader, version: Version): ConnectPacket {
  const flags = reader.u8()
  if ((flags & FLAG_RESERVED) !== 0) throw malformed('the reserved connect flag is set')
  if (version !== 5 && (flags & (FLAG_USER | FLAG_PASSWORD)) === FLAG_PASSWORD)
    throw malformed('CONNECT has a password without a user name')
  // The fields of a literal are evaluated in order, so they must stay in wire order.
  const packet: ConnectPacket = {
    cleanStart: (flags & FLAG_CLEAN_START) !== 0,
    keepAliveSeconds: reader.u16(),
    properties: version === 5 ? readProperties(reader, 'connect') : NO_PROPERTIES,
    clientId: reader.text(),
    will: readWill(flags, reader, version),
    user: (flags & FLAG_USER) === 0 ? undefined : reader.text(),
    password: (flags & FLAG_PASSWORD) === 0 ? undefined : reader.binary(),
  }
  reader.finish()
  const { authenticationData, authenticationMethod } = packet.properties
  if (authenticationData !== undefined && authenticationMethod === undefined)
    throw protocolError('CONNECT has authentication data without a method')
  return packet
}

function readWill(flags: number, reader: MqttFieldReader, version: Version): MessageView | undefined {
  const qos = (flags >>> 3) & 3
  const retain = (flags & FLAG_WILL_RETAIN) !== 0
  if ((flags & FLAG_WILL) === 0) {
    // MQTT 3.1 disregards these flags when there is no will.
    if (version !== 3 && (qos !== 0 || retain)) throw malformed('CONNECT has will flags without a will')
    return undefined
  }
  if (qos === 3) throw malformed('the QoS of the will is 3')
  const will = new MessageView()
  will.readWill(qos as Qos, retain, reader, version)
  return will
}
