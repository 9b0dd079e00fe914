/**
 * The configured limits on the numbers of vhosts, queues, exchanges and parameters. The limit is that of the proposing
 * node and travels in the proposal, so that every node decides alike, and simultaneous requests cannot exceed it.
 */
import type { Command } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { roleOf } from '../schema/names.ts'
import { type MetadataState, parameterKey } from './state.ts'

/** Implements `Metadata.countLimitRefusal`. O(vhosts or parameters). */
export function countLimitRefusal(state: MetadataState, command: Command, max: number): DomainError | undefined {
  const creation = creationOf(state, command, max)
  if (creation === undefined || creation.count < max) return undefined
  return { kind: 'refusedByConfiguration', text: creation.text }
}

/** The number of existing objects of the new object's kind, and the refusal in RabbitMQ's words. */
function creationOf(state: MetadataState, command: Command, max: number): { count: number; text: string } | undefined {
  switch (command.kind) {
    case 'addVhost': {
      if (state.vhosts.has(command.name)) return undefined
      const text = `cannot create vhost '${command.name}': vhost limit of ${max} is reached`
      return { count: state.vhosts.size, text }
    }
    case 'declareQueue': {
      const { vhost, name } = command
      if (state.queue(vhost, name) !== undefined || roleOf(name).isInternal) return undefined
      const text = `cannot declare queue '${name}': queue limit in cluster (${max}) is reached`
      return { count: sum(state.vhosts.values(), ({ clientQueueCount }) => clientQueueCount), text }
    }
    case 'declareExchange': {
      const { vhost, name } = command
      if (state.exchange(vhost, name) !== undefined) return undefined
      const text = `cannot declare exchange '${name}' in vhost '${vhost}': exchange limit of ${max} is reached`
      return { count: sum(state.vhosts.values(), ({ exchanges }) => exchanges.size), text }
    }
    case 'setParameter': {
      if (state.parameters.has(parameterKey(command))) return undefined
      const text = `component ${command.component} is limited to ${max}`
      return { count: sum(state.parameters.values(), ({ component }) => Number(component === command.component)), text }
    }
    default:
      return undefined
  }
}

function sum<Item>(items: Iterable<Item>, countOf: (item: Item) => number): number {
  let count = 0
  for (const item of items) count += countOf(item)
  return count
}
