/** Queue and exchange bindings, and the auto-delete cascade that removing one can start. */
import { routingType } from '../arguments/exchange-arguments.ts'
import type { BindingNode, ExchangeNode, QueueNode, RouteTarget } from '../routing/graph/node.ts'
import { invalidWeight } from '../routing/matchers/consistent-hash-matcher.ts'
import { invalidXMatch } from '../routing/matchers/headers-matcher.ts'
import type { Bind, ChangeBindings, Unbind } from '../schema/command.ts'
import type { LocalBindingProblem } from '../schema/domain-error.ts'
import { DEFAULT_EXCHANGE, internalQueueName, isTransactionQueue, MQTT_RETAINED_QUEUE } from '../schema/names.ts'
import type { BindingRecord, ExchangeRecord, QueueRecord } from '../schema/record.ts'
import type { Change } from '../state/change.ts'
import { change, type Decision, homeNodeDown, isLockedFor, keep, locked, notFound, refuse } from '../state/decision.ts'
import type { MetadataState } from '../state/state.ts'

/** `toDown` allows binding to a queue that is down, which a merge after a partition needs. */
export function decideBind(state: MetadataState, command: Bind, toDown = false): Decision {
  if (concernsDefaultExchange(command)) return refuse({ kind: 'defaultExchange' })
  const { vhost, source, destination } = command
  const topology = state.vhosts.get(vhost)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost })
  const sourceNode = topology.exchanges.get(source)
  if (sourceNode === undefined) return refuse(notFound('exchange', source, vhost))
  const target = topology.target(destination)
  if (target === undefined) return refuse(notFound(destination.kind, destination.name, vhost))
  if (target.kind === 'queue' && isUnbindable(target.record.name))
    return refuse({ kind: 'reservedPrefix', entity: 'queue', name: target.record.name })
  const isDown = target.kind === 'queue' && target.record.state === 'down'
  if (isDown && !toDown) return refuse(homeNodeDown(state, target.record))
  const type = routingType(sourceNode.record)
  if (type === 'headers') {
    const value = invalidXMatch(command.arguments)
    if (value !== undefined) return refuse({ kind: 'invalidXMatch', value })
  }
  if (type === 'x-consistent-hash') {
    const problem = invalidWeight(command.routingKey)
    if (problem !== undefined) return refuse({ kind: 'invalidWeight', problem, key: command.routingKey })
  }
  if (type === 'x-local-random') {
    const problem = invalidLocalBinding(command.routingKey, target.kind === 'queue' ? target.record : undefined)
    if (problem !== undefined) return refuse({ kind: 'invalidLocalBinding', problem, key: command.routingKey })
  }
  if (target.kind === 'queue' && isLockedFor(target.record, command.connection)) return refuse(locked(target.record))
  if (target.inbound.find(command) !== undefined) return keep()
  const binding: BindingRecord = {
    vhost,
    source,
    destination,
    routingKey: command.routingKey,
    arguments: command.arguments,
  }
  return change((performed) => performed.addBinding(binding))
}

/** As in RabbitMQ, a missing binding, queue or exchange is not an error, but a queue that is down is. */
export function decideUnbind(state: MetadataState, command: Unbind): Decision {
  if (concernsDefaultExchange(command)) return refuse({ kind: 'defaultExchange' })
  const topology = state.vhosts.get(command.vhost)
  if (topology === undefined) return refuse({ kind: 'noSuchVhost', vhost: command.vhost })
  const target = topology.target(command.destination)
  if (target === undefined) return keep()
  if (target.kind === 'queue' && target.record.state === 'down') return refuse(homeNodeDown(state, target.record))
  const binding = target.inbound.find(command)
  if (binding === undefined) return keep()
  if (target.kind === 'queue' && isLockedFor(target.record, command.connection)) return refuse(locked(target.record))
  return change((performed) => removeBinding(performed, binding))
}

export function decideChangeBindings(state: MetadataState, { changes }: ChangeBindings): Decision {
  const decideOne = (one: Bind | Unbind) => (one.kind === 'bind' ? decideBind(state, one) : decideUnbind(state, one))
  const decisions = changes.map(decideOne)
  const refusal = decisions.find((decision) => !decision.ok)
  if (refusal !== undefined) return refusal
  if (decisions.every((decision) => decision.ok && decision.kind === 'keep')) return keep()
  return change((target) => {
    for (const one of changes) {
      const decision = decideOne(one) // Again, because an earlier change may have deleted an auto-delete exchange.
      if (decision.ok && decision.kind === 'change') decision.perform(target)
    }
  })
}

/** Removes a binding, and its source if that is an auto-delete exchange without further bindings. */
export function removeBinding(target: Change, binding: BindingNode): void {
  target.removeBinding(binding)
  if (isAutoDeletable(binding.source)) removeExchange(target, binding.source)
}

/**
 * Removes an exchange with its bindings and internal queue, and every auto-delete exchange that thereby loses its last
 * binding. Uses a work list, because a chain of exchanges may be deeper than the stack.
 */
export function removeExchange(target: Change, exchange: ExchangeNode): void {
  const leaving = [exchange]
  for (const node of leaving) {
    target.removeOutbound(node)
    for (const source of unbindFromSources(target, node)) leaving.push(source)
    target.removeExchange(node)

    const queue = internalQueue(target.state, node.record)
    if (queue === undefined) continue
    for (const source of unbindFromSources(target, queue)) leaving.push(source)
    target.removeQueue(queue.record, 'deleted')
  }
}

/**
 * Removes the bindings to `destination`, and returns the auto-delete exchanges that have lost their last binding. No
 * exchange is returned by two calls, because it has no further binding to lose.
 */
function unbindFromSources(target: Change, destination: RouteTarget): ReadonlySet<ExchangeNode> {
  const unused = new Set<ExchangeNode>()
  for (const { source } of target.removeInbound(destination)) if (isAutoDeletable(source)) unused.add(source)
  return unused
}

function internalQueue(state: MetadataState, exchange: ExchangeRecord): QueueNode | undefined {
  const name = internalQueueName(exchange)
  return name === undefined ? undefined : state.vhosts.get(exchange.vhost)?.queues.get(name)
}

/** Removes the bindings to a queue that is about to be deleted. */
export function removeInbound(target: Change, queue: QueueNode): void {
  if (queue.isBound) for (const source of unbindFromSources(target, queue)) removeExchange(target, source)
}

/** The broker interprets the entries of these queues, so no exchange may add any. */
function isUnbindable(queue: string): boolean {
  return isTransactionQueue(queue) || queue === MQTT_RETAINED_QUEUE
}

function concernsDefaultExchange(command: Bind | Unbind): boolean {
  const { source, destination } = command
  return source === DEFAULT_EXCHANGE || (destination.kind === 'exchange' && destination.name === DEFAULT_EXCHANGE)
}

/** Checked only after a binding was removed, so an auto-delete exchange that never had one stays. */
function isAutoDeletable(exchange: ExchangeNode): boolean {
  return exchange.record.autoDelete && exchange.outbound.size === 0
}

/** RabbitMQ's rule: only classic queues can be bound, and only with an empty key. */
function invalidLocalBinding(key: string, queue: QueueRecord | undefined): LocalBindingProblem | undefined {
  if (key !== '') return 'nonEmptyKey'
  if (queue === undefined) return 'notQueue'
  if (queue.settings.type === 'stream') return 'stream'
  return queue.settings.type === 'classic' ? undefined : 'notClassic'
}
