/** Rewrites the properties of shovelled messages: fixed values, forwarding headers and a timestamp. */
import { type MapEntry, stringValue, symbolValue } from '@warren/amqp10-codec'
import { type BasicProperties, type FieldTable, type FieldValue, longstr, tableLookup } from '@warren/codec'
import type { Amqp10Target } from '../parameters/amqp10-fields.ts'
import type { ShovelSettings } from '../parameters/shovel-parameter.ts'

const WAY = 'x-shovelled'
const TIME = 'x-shovelled-timestamp'

interface ShovelHop {
  readonly clusterName: string
  readonly vhost: string
  readonly name: string
  readonly sourceAddress: string
  readonly destinationAddress: string
}

/** Returns undefined if the shovel changes no property. */
export function propertiesRewriter(
  { source, destination, static: staticOptions }: ShovelSettings,
  station: ShovelHop,
  wallMs: () => number,
): ((properties: BasicProperties) => BasicProperties) | undefined {
  const { properties: fixed, tellsWay, tellsTime } = destination
  if (!tellsWay && !tellsTime && Object.keys(fixed).length === 0) return undefined
  const { origin } = source
  const entry = textTable({
    'shovelled-by': station.clusterName,
    'shovel-type': staticOptions === undefined ? 'dynamic' : 'static',
    'shovel-name': station.name,
    'shovel-vhost': staticOptions === undefined ? station.vhost : undefined,
    'src-uri': station.sourceAddress,
    'dest-uri': station.destinationAddress,
    'src-queue': origin.kind === 'queue' ? origin.queue : undefined,
    'src-address': origin.kind === 'address' ? origin.address : undefined,
    ...(origin.kind === 'exchange' ? { 'src-exchange': origin.exchange, 'src-exchange-key': origin.routingKey } : {}),
    ...(destination.queue === undefined
      ? { 'dest-exchange': destination.exchange, 'dest-exchange-key': destination.routingKey }
      : { 'dest-queue': destination.queue }),
  })
  return (properties) => {
    let headers = fixed.headers ?? properties.headers ?? []
    if (tellsWay) headers = withFirst(headers, WAY, entry)
    if (tellsTime) headers = withField(headers, TIME, { type: 'long', value: Math.floor(wallMs() / 1000) })
    return { ...properties, ...fixed, ...(tellsWay || tellsTime ? { headers } : {}) }
  }
}

/** Adds the annotations with which RabbitMQ marks a message that is shovelled to an AMQP 1.0 destination. */
export function amqp10Changes(
  { destination, static: staticOptions }: ShovelSettings,
  target: Amqp10Target,
  { clusterName, name }: ShovelHop,
  wallMs: () => number,
): Amqp10Target & { stamp(): MapEntry | undefined } {
  const path = {
    'x-opt-shovelled-by': clusterName,
    'x-opt-shovel-type': staticOptions === undefined ? 'dynamic' : 'static',
    'x-opt-shovel-name': name,
  }
  const added = Object.entries(destination.tellsWay ? path : {})
  return {
    ...target,
    annotations: [
      ...target.annotations,
      ...added.map(([key, text]): MapEntry => [symbolValue(key), stringValue(text)]),
    ],
    stamp: () =>
      destination.tellsTime
        ? [symbolValue('x-opt-shovelled-timestamp'), { type: 'long', value: Math.floor(wallMs()) }]
        : undefined,
  }
}

/** Prepends `entry` to the array in the header `name`. */
export function withFirst(headers: FieldTable, name: string, entry: FieldTable): FieldTable {
  const known = tableLookup(headers, name)
  const others = known?.type === 'array' ? known.value : []
  return withField(headers, name, { type: 'array', value: [{ type: 'table', value: entry }, ...others] })
}

export function withField(headers: FieldTable, name: string, value: FieldValue): FieldTable {
  return [...headers.filter((field) => field.name !== name), { name, value }]
}

export function textTable(texts: Readonly<Record<string, string | undefined>>): FieldTable {
  return Object.entries(texts).flatMap(([name, text]) => (text === undefined ? [] : [{ name, value: longstr(text) }]))
}
