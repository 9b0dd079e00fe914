/** As in RabbitMQ, two bindings are the same if their source, destination, key and sorted arguments are equal. */
import { ByteWriter, encodeTable, type FieldTable, type FieldValue } from '@warren/codec'
import { isIdenticalTable } from '../../arguments/field-equality.ts'
import type { BindingRecord } from '../../schema/record.ts'

export type BindingKey = Pick<BindingRecord, 'source' | 'routingKey' | 'arguments'>

/** Reused, because allocating a writer costs more than encoding a binding's arguments. */
const writer = new ByteWriter(1024)

/**
 * Returns a key that is unique among the bindings to one destination. The lengths delimit the parts, because a name may
 * contain any character. `join` creates a flat string; a template would create a rope, which takes 50 % more memory.
 */
export function bindingIdentity(binding: BindingKey): string {
  const { source, routingKey } = binding
  const ends = [source.length, routingKey.length, source, routingKey].join(',')
  return binding.arguments.length === 0 ? ends : ends + argumentsIdentity(binding.arguments)
}

/** Whether two bindings to one destination have the same identity. Most comparisons need not compute it. */
export function isSameBinding(one: BindingKey, other: BindingKey): boolean {
  if (one.routingKey !== other.routingKey || one.source !== other.source) return false
  return isIdenticalTable(one.arguments, other.arguments) || bindingIdentity(one) === bindingIdentity(other)
}

function argumentsIdentity(bindingArguments: FieldTable): string {
  writer.reset()
  encodeTable(sortTable(bindingArguments), writer)
  return writer.buffer.toString('latin1', 0, writer.length)
}

/** Sorts by name at every level, by code units rather than locale. Entries of the same name keep their order. */
function sortTable(table: FieldTable): FieldTable {
  return table
    .map(({ name, value }) => ({ name, value: sortNested(value) }))
    .sort((left, right) => (left.name < right.name ? -1 : left.name > right.name ? 1 : 0))
}

function sortNested(value: FieldValue): FieldValue {
  if (value.type === 'table') return { type: 'table', value: sortTable(value.value) }
  if (value.type === 'array') return { type: 'array', value: value.value.map(sortNested) }
  return value
}
