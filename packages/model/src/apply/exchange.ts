/** exchange.declare and exchange.delete (AMQP 0-9-1 §1.6), with RabbitMQ's order of checks. */

import { bool, type FieldTable, fieldInteger, longstr, tableLookup } from '@warren/codec'
import type { NodeId } from '@warren/kernel'
import {
  alternateExchangeOf,
  checkTypeArguments,
  isExchangeType,
  isPluginType,
} from '../arguments/exchange-arguments.ts'
import { type Difference, differentArgument, differentValue } from '../arguments/field-equality.ts'
import { transactionalProblem } from '../arguments/transaction-arguments.ts'
import { oldExchangeRefusal } from '../formats/old-refusals.ts'
import type { DeclareExchange, DeclareQueue, DeleteExchange } from '../schema/command.ts'
import type { DomainError } from '../schema/domain-error.ts'
import { DEFAULT_EXCHANGE, internalQueueName, isReservedName } from '../schema/names.ts'
import type { ExchangeRecord } from '../schema/record.ts'
import { change, type Decision, keep, refuse } from '../state/decision.ts'
import type { MetadataState } from '../state/state.ts'
import { removeExchange } from './binding.ts'
import { addQueue } from './queue.ts'

/** RabbitMQ's default for `x-recent-history-length`. */
const HISTORY_LENGTH = 20

const ALTERNATE_EXCHANGE = 'alternate-exchange'

export function decideDeclareExchange(state: MetadataState, command: DeclareExchange): Decision {
  const { vhost, name, type } = command
  if (!isExchangeType(type)) return refuse({ kind: 'unknownExchangeType', type })
  if (name === DEFAULT_EXCHANGE) return refuse({ kind: 'defaultExchange' })
  const topology = state.vhosts.get(vhost)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost })
  const existing = topology.exchanges.get(name)?.record
  if (existing !== undefined) {
    const error = inequivalence(existing, command)
    return error === undefined ? keep() : refuse(error)
  }
  if (isReservedName(name)) return refuse({ kind: 'reservedPrefix', entity: 'exchange', name })
  const alternate = alternateExchangeOf(command.arguments)
  if (!alternate.ok) {
    const argument = ALTERNATE_EXCHANGE
    return refuse({ kind: 'invalidArgumentType', argument, type: alternate.error, entity: 'exchange', name, vhost })
  }
  const problem = checkTypeArguments(type, command.arguments)
  if (problem?.kind === 'invalidArgumentType') return refuse({ ...problem, entity: 'exchange', name, vhost })
  if (problem !== undefined) return refuse(problem)
  const text = type === 'x-transactional' ? transactionalProblem(command) : undefined
  if (text !== undefined) return refuse({ kind: 'invalidTransactionalExchange', problem: text })
  const hasQueue = internalQueueName({ type, name }) !== undefined
  const oldRefusal = isPluginType(type) ? oldExchangeRefusal(state.featureFlags, type, hasQueue) : undefined
  if (oldRefusal !== undefined) return refuse(oldRefusal)
  const { durable, autoDelete, internal, arguments: declared } = command
  return change((target) => {
    const exchange = target.addExchange({ vhost, name, type, durable, autoDelete, internal, arguments: declared })
    const own = declareInternalQueue(state, exchange)
    if (own !== undefined) addQueue(target, command.user === undefined ? own : { ...own, user: command.user })
  })
}

/** As in RabbitMQ, a missing exchange is not an error. */
export function decideDeleteExchange(state: MetadataState, command: DeleteExchange): Decision {
  const { vhost, name } = command
  if (name === DEFAULT_EXCHANGE) return refuse({ kind: 'defaultExchange' })
  if (isReservedName(name)) return refuse({ kind: 'systemExchange', name, vhost })
  const topology = state.vhosts.get(vhost)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost })
  const exchange = topology.exchanges.get(name)
  if (exchange === undefined) return keep()
  if (command.ifUnused && exchange.outbound.size > 0) return refuse({ kind: 'inUse', entity: 'exchange', name, vhost })
  return change((target) => removeExchange(target, exchange))
}

/** Compares the type, the three flags and `alternate-exchange`, in that order. Other arguments are ignored. */
function inequivalence(existing: ExchangeRecord, command: DeclareExchange): DomainError | undefined {
  const difference: Difference | undefined =
    differentValue('type', longstr(command.type), longstr(existing.type)) ??
    differentValue('durable', bool(command.durable), bool(existing.durable)) ??
    differentValue('auto_delete', bool(command.autoDelete), bool(existing.autoDelete)) ??
    differentValue('internal', bool(command.internal), bool(existing.internal)) ??
    differentArgument(ALTERNATE_EXCHANGE, command.arguments, existing.arguments)
  if (difference === undefined) return undefined
  return { kind: 'inequivalentArgument', ...difference, entity: 'exchange', name: existing.name, vhost: existing.vhost }
}

/** Returns the declaration of the exchange's internal queue. Undefined if its type has none, or no node is running. */
function declareInternalQueue(state: MetadataState, exchange: ExchangeRecord): DeclareQueue | undefined {
  const name = internalQueueName(exchange)
  const leader = name === undefined ? undefined : leastLoaded(state)
  if (name === undefined || leader === undefined) return undefined
  return {
    kind: 'declareQueue',
    vhost: exchange.vhost,
    name,
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: true,
    leader,
    mirrors: [],
    arguments: [{ name: 'x-queue-type', value: longstr('quorum') }, ...argumentsOf(exchange)],
  }
}

function argumentsOf({ type, name, arguments: declared }: ExchangeRecord): FieldTable {
  if (type === 'x-transactional') return []
  return type === 'x-recent-history'
    ? [{ name: 'x-max-length', value: { type: 'long', value: historyLength(declared) } }]
    : [{ name: 'x-dead-letter-exchange', value: longstr(name) }] // An expired message returns to the exchange.
}

function historyLength(declared: FieldTable): number {
  const value = tableLookup(declared, 'x-recent-history-length')
  return value === undefined ? HISTORY_LENGTH : Number(fieldInteger(value) ?? HISTORY_LENGTH)
}

/** Returns the running member with the fewest replicas. A drained node is chosen only if no other is running. */
function leastLoaded(state: MetadataState): NodeId | undefined {
  let found: NodeId | undefined
  for (const id of state.members.keys()) {
    if (!state.takesReplicas(id)) continue
    if (found === undefined || state.replicaCount(id) < state.replicaCount(found)) found = id
  }
  return found ?? [...state.members.keys()].find((id) => state.isRunning(id))
}
