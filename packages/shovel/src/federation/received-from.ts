/** The headers that record the path of a message or binding through federated clusters, to prevent loops. */
import {
  type BasicProperties,
  bool,
  type FieldTable,
  type FieldValue,
  fieldInteger,
  longstr,
  tableLookup,
} from '@warren/codec'
import { textTable, withField, withFirst } from '../shovels/forward-headers.ts'

const RECEIVED_FROM = 'x-received-from'
const BOUND_FROM = 'x-bound-from'
const VISITS = 'visit-count'

export interface Cluster {
  /** Undefined if the broker does not report a cluster name. */
  readonly name: string | undefined
  readonly vhost: string
}

interface ExchangeHop {
  readonly uri: string
  readonly exchange: string
  readonly from: Cluster
  readonly to: Cluster
  readonly maxHops: number
}

/** Returns null if the message has already visited this cluster or has reached max-hops. */
export function receivedFromExchange(
  properties: BasicProperties,
  { uri, exchange, from, to, maxHops }: ExchangeHop,
  isRedelivered: boolean,
): BasicProperties | null {
  const headers = properties.headers ?? []
  const stations = stationsIn(headers, RECEIVED_FROM)
  if (stations.length >= maxHops || stations.some((station) => isAt(station, to))) return null
  const entry = [
    ...textTable({ uri, exchange }),
    { name: 'redelivered', value: bool(isRedelivered) },
    ...textTable({ 'cluster-name': from.name, vhost: from.vhost }),
  ]
  return { ...properties, headers: withFirst(headers, RECEIVED_FROM, entry) }
}

interface QueueHop {
  readonly uri: string
  readonly queue: string
}

/** A message may move back and forth between federated queues, so its visits are counted instead of limited. */
export function receivedFromQueue(
  properties: BasicProperties,
  { uri, queue }: QueueHop,
  address: { readonly exchange: string; readonly routingKey: string },
  isRedelivered: boolean,
): BasicProperties {
  const headers = properties.headers ?? []
  const stations = stationsIn(headers, RECEIVED_FROM)
  const isSame = (station: FieldTable): boolean => textIn(station, 'uri') === uri && textIn(station, 'queue') === queue
  const before = stations.find(isSame)
  const visits = Number((before && fieldInteger(tableLookup(before, VISITS) ?? { type: 'void' })) ?? 0)
  const others: readonly FieldValue[] = stations
    .filter((station) => !isSame(station))
    .map((value) => ({ type: 'table', value }))
  const entry = [
    ...textTable({ uri, queue }),
    { name: 'redelivered', value: bool(isRedelivered) },
    { name: VISITS, value: { type: 'long', value: visits + 1 } as const },
  ]
  // The original exchange and routing key are recorded on the first hop. CC is renamed so that it is not routed again.
  const told = stations.length > 0 ? headers : withOrigin(headers, address)
  const settled = told.map((field) => (field.name === 'CC' ? { ...field, name: 'x-original-cc' } : field))
  return {
    ...properties,
    headers: withFirst(withField(settled, RECEIVED_FROM, { type: 'array', value: others }), RECEIVED_FROM, entry),
  }
}

function withOrigin(
  headers: FieldTable,
  { exchange, routingKey }: { readonly exchange: string; readonly routingKey: string },
): FieldTable {
  const named = withField(headers, 'x-original-exchange', longstr(exchange))
  return withField(named, 'x-original-routing-key', longstr(routingKey))
}

/**
 * Returns the arguments with which to bind upstream, or undefined if the binding must not propagate. A binding travels
 * as many hops upstream as a message may travel downstream.
 */
export function boundFrom(
  given: FieldTable,
  { from, to, exchange, maxHops }: Omit<ExchangeHop, 'uri'>,
): FieldTable | undefined {
  const stations = stationsIn(given, BOUND_FROM)
  const [last] = stations
  const left = last === undefined ? maxHops : Math.min(maxHops, hopsOf(last) - 1)
  if (left <= 0 || stations.some((station) => isAt(station, from))) return undefined
  const entry = [
    ...textTable({ 'cluster-name': to.name, vhost: to.vhost, exchange }),
    { name: 'hops', value: { type: 'short', value: left } as const },
  ]
  return withFirst(given, BOUND_FROM, entry)
}

function hopsOf(station: FieldTable): number {
  const hops = tableLookup(station, 'hops')
  return Number((hops && fieldInteger(hops)) ?? 0)
}

function stationsIn(headers: FieldTable, name: string): readonly FieldTable[] {
  const list = tableLookup(headers, name)
  return list?.type === 'array' ? list.value.flatMap((one) => (one.type === 'table' ? [one.value] : [])) : []
}

function isAt(station: FieldTable, { name, vhost }: Cluster): boolean {
  return name !== undefined && textIn(station, 'cluster-name') === name && textIn(station, 'vhost') === vhost
}

function textIn(station: FieldTable, name: string): string | undefined {
  const field = tableLookup(station, name)
  return field?.type === 'longstr' ? field.value : undefined
}
