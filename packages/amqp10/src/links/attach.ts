/** The attach performative and its termini (AMQP 1.0 §2.7.3, §3.5). */
import { type MapEntry, stringValue, symbolValue, textOf, type Value } from '@warren/amqp10-codec'
import { Code, codeOf, described, type Fields, fieldsOf, required } from '../frames/performatives.ts'

export const SettleMode = { unsettled: 0, settled: 1, mixed: 2 } as const
const SOURCE_CAPABILITIES = 10
const FILTERS = 7
const DEFAULT_OUTCOME = 8
const NODE_PROPERTIES = 5
const DELETE_ON_CLOSE: Value = {
  type: 'map',
  value: [[symbolValue('lifetime-policy'), described(Code.deleteOnClose, [])]],
}
const TARGET_CAPABILITIES = 6

/** The fields that a source and a target share, and those of a source. */
export interface Terminus {
  readonly address: string | undefined
  readonly isDurable: boolean
  readonly expiryPolicy: string | undefined
  readonly isDynamic: boolean
  readonly capabilities: readonly string[]
  readonly distributionMode: string | undefined
  readonly filters: readonly MapEntry[]
  /** The source's default outcome is `modified` with a failed delivery. */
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

export function readAttach(fields: Fields, bytes: number, allowsUndescribedFilters: boolean): Attach {
  const isFromReceiver = fields.flag(2)
  const senderSettleMode = Math.min(fields.number(3) ?? SettleMode.mixed, SettleMode.mixed)
  const source = isFromReceiver ? effectiveSource(fields.value(5), allowsUndescribedFilters) : fields.value(5)
  const target = fields.value(6)
  const terminus = isFromReceiver ? fieldsOf(source, Code.source) : fieldsOf(target, Code.target)
  return {
    name: required(fields.text(0), 'name'),
    handle: required(fields.number(1), 'handle'),
    isFromReceiver,
    senderSettleMode,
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
    capabilities: fields.symbols(isSource ? SOURCE_CAPABILITIES : TARGET_CAPABILITIES),
    distributionMode: isSource ? fields.text(6) : undefined,
    filters: isSource ? fields.map(FILTERS) : [],
    failsByDefault: isSource && fieldsOf(fields.value(DEFAULT_OUTCOME), Code.modified)?.flag(0) === true,
    fields,
  }
}

/**
 * The source as the answer states it, which is without what Warren will not do, as in RabbitMQ: unsettled messages are
 * always requeued, and a stream filter may need its descriptor (`deprecated_features.permit.amqp_filter_set_bug`).
 */
function effectiveSource(source: Value | undefined, allowsUndescribedFilters: boolean): Value | undefined {
  const fields = fieldsOf(source, Code.source)
  if (fields === undefined) return source
  const values = [...fields.values]
  const outcome = codeOf(values[DEFAULT_OUTCOME])
  if (outcome !== undefined && outcome !== Code.modified) values[DEFAULT_OUTCOME] = described(Code.released, [])
  if (!allowsUndescribedFilters && fields.value(FILTERS) !== undefined)
    values[FILTERS] = { type: 'map', value: fields.map(FILTERS).filter((filter) => !isUndescribed(filter)) }
  return described(Code.source, values)
}

function isUndescribed([key, filter]: MapEntry): boolean {
  return filter.type !== 'described' && textOf(key)?.startsWith('rabbitmq:stream-') === true
}

/** The terminus as the client sent it, with the address and lifetime policy of a node that the broker has created. */
export function withAddress(code: number, { fields }: Terminus, address: string): Value {
  const values = [stringValue(address), ...fields.values.slice(1)]
  return described(code, values.length > NODE_PROPERTIES ? values.with(NODE_PROPERTIES, DELETE_ON_CLOSE) : values)
}
