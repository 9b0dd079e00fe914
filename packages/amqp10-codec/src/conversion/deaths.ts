/** Converts between the header `x-death` and the annotation `x-opt-deaths`, with RabbitMQ's keys and types. */
import { type FieldEntry, type FieldValue, fieldInteger, longstr } from '@warren/codec'
import { type MapEntry, symbolValue, type Value } from '../values/value.ts'
import { fromFieldValue, toFieldTable } from './field-values.ts'

export function deathsAnnotation(header: FieldValue): Value {
  const deaths = header.type === 'array' ? header.value : []
  return {
    type: 'array',
    value: deaths.flatMap((death) =>
      death.type === 'table' ? [{ type: 'map', value: death.value.flatMap(toKeys) }] : [],
    ),
  }
}

export function deathsHeader(annotation: Value): FieldValue {
  const deaths = annotation.type === 'array' || annotation.type === 'list' ? annotation.value : []
  return {
    type: 'array',
    value: deaths.flatMap((death) =>
      death.type === 'map' ? [{ type: 'table', value: toFieldTable(death.value).flatMap(toFields) }] : [],
    ),
  }
}

function toKeys({ name, value }: FieldEntry): MapEntry[] {
  const converted = fromFieldValue(value)
  const count = fieldInteger(value)
  if (name === 'time') return ['first-time', 'last-time'].map((key) => [symbolValue(key), converted])
  if (name === 'count' && count !== undefined && count >= 0)
    return [[symbolValue(name), { type: 'ulong', value: count }]]
  if (name === 'reason' && value.type === 'longstr') return [[symbolValue(name), symbolValue(value.value)]]
  if (name === 'original-expiration' && value.type === 'longstr' && /^\d{1,9}$/.test(value.value)) {
    return [[symbolValue('ttl'), { type: 'uint', value: Number(value.value) }]]
  }
  if (name === 'routing-keys' && converted.type === 'list') {
    return [[symbolValue(name), { type: 'array', value: converted.value.filter((key) => key.type === 'string') }]]
  }
  return [[symbolValue(name), converted]]
}

function toFields(entry: FieldEntry): FieldEntry[] {
  if (entry.name === 'last-time') return []
  if (entry.name === 'first-time') return [{ name: 'time', value: entry.value }]
  const ttl = entry.name === 'ttl' ? fieldInteger(entry.value) : undefined
  return [ttl === undefined ? entry : { name: 'original-expiration', value: longstr(String(ttl)) }]
}
