/** The attach performative and its termini (AMQP 1.0 §2.7.3, §3.5). */
import { type MapEntry, stringValue, type Value } from '@warren/amqp10-codec'
import { Code, described, type Fields, fieldsOf, required } from '../frames/performatives.ts'

export const SettleMode = { unsettled: 0, settled: 1, mixed: 2 } as const
const SOURCE_CAPABILITIES = 10
const TARGET_CAPABILITIES = 6

/** The fields that a source and a target share, and those of a source. */
export interface Terminus {
  readonly address: string | undefined
  readonly isDurable: boolean
  readonly expiryPolicy: string | undefined
  readonly isDynamic: boolean
  readonly nodeProperties: Value | undefined
  readonly capabilities: readonly string[]
  readonly distributionMode: string | undefined
  readonly filters: readonly MapEntry[]
  /** The source's default outcome is `rejected`, or `modified` with a failed delivery. */
  readonly failsByDefault: boolean
  readonly fields: Fields
}

export interface Attach {
  readonly name: string
  readonly handle: number
  /** The client receives on this link. */
  readonly isFromReceiver: boolean
  readonly senderSettleMode: number
  readonly isSettledSecond: boolean
  readonly source: Value | undefined
  readonly target: Value | undefined
  /** The terminus at the broker's end. Undefined if it is null or a coordinator. */
  readonly terminus: Terminus | undefined
  readonly isResumed: boolean
  readonly initialDeliveryCount: number
  /** 0 is no limit. */
  readonly messageBytesMax: number
  readonly properties: Value | undefined
  /** The size of the encoded performative. */
  readonly bytes: number
}

export function readAttach(fields: Fields, bytes: number): Attach {
  const isFromReceiver = fields.flag(2)
  const source = fields.value(5)
  const target = fields.value(6)
  const terminus = isFromReceiver ? fieldsOf(source, Code.source) : fieldsOf(target, Code.target)
  return {
    name: required(fields.text(0), 'name'),
    handle: required(fields.number(1), 'handle'),
    isFromReceiver,
    senderSettleMode: Math.min(fields.number(3) ?? SettleMode.mixed, SettleMode.mixed),
    isSettledSecond: fields.number(4) === 1,
    source,
    target,
    terminus: terminus && readTerminus(terminus, isFromReceiver),
    isResumed: fields.map(7).length > 0,
    initialDeliveryCount: (fields.number(9) ?? 0) >>> 0,
    messageBytesMax: fields.number(10) ?? 0,
    properties: fields.value(13),
    bytes,
  }
}

function readTerminus(fields: Fields, isSource: boolean): Terminus {
  return {
    address: fields.text(0),
    isDurable: (fields.number(1) ?? 0) > 0,
    expiryPolicy: fields.text(2),
    isDynamic: fields.flag(4),
    nodeProperties: fields.value(5),
    capabilities: fields.symbols(isSource ? SOURCE_CAPABILITIES : TARGET_CAPABILITIES),
    distributionMode: isSource ? fields.text(6) : undefined,
    filters: isSource ? fields.map(7) : [],
    failsByDefault: isSource && isFailure(fields.value(8)),
    fields,
  }
}

function isFailure(outcome: Value | undefined): boolean {
  return fieldsOf(outcome, Code.modified)?.flag(0) ?? fieldsOf(outcome, Code.rejected) !== undefined
}

/** The terminus as the client sent it, with the address of a node that the broker has created. */
export function withAddress(code: number, { fields }: Terminus, address: string): Value {
  return described(code, [stringValue(address), ...fields.values.slice(1)])
}
