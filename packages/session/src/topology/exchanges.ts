/** Declares and deletes exchanges and bindings, with the checks in RabbitMQ 3.10's order. */
import { type FieldTable, tableLookup } from '@warren/codec'
import type { ExchangeName, RoutingKey } from '@warren/kernel'
import {
  type BindingDestination,
  entityText,
  exchangeDeclarer,
  isExchangeType,
  isReservedName,
  stripLineBreaks,
  transactionSettings,
} from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import { checkAccess, checkTopicRead } from '../requests/access.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'

export interface ExchangeSpec {
  readonly exchange: string
  readonly type: string
  readonly durable: boolean
  readonly autoDelete: boolean
  readonly internal: boolean
  readonly arguments: FieldTable
  /** Only checks that the exchange exists. */
  readonly passive?: boolean
}

export interface ExchangeDeletion {
  readonly exchange: string
  readonly ifUnused: boolean
}

export interface BindingSpec {
  readonly source: string
  readonly destination: { readonly kind: 'queue' | 'exchange'; readonly name: string }
  readonly routingKey: string
  readonly arguments: FieldTable
}

export function declareExchange(scope: ChannelScope, spec: ExchangeSpec, done: () => void): void {
  const { vhost, user } = scope.host
  const { metadata } = scope.broker.metadata
  if (spec.passive === true) {
    const name = exchangeName(spec.exchange)
    if (metadata.exchange(vhost, name) === undefined)
      throw new Refusal({ kind: 'notFound', entity: 'exchange', name, vhost })
    done()
    return
  }
  const { type, durable, autoDelete, internal } = spec
  if (!isExchangeType(type)) throw new Refusal({ kind: 'unknownExchangeType', type })
  const name = exchangeName(spec.exchange)
  checkAccess(scope, 'configure', 'exchange', name)
  const isNew = metadata.exchange(vhost, name) === undefined
  if (isNew) checkNewExchange(scope, name, spec.arguments)
  if (isNew && type === 'x-transactional') checkTransactionTargets(scope, name, spec.arguments)
  const by = exchangeDeclarer(metadata.featureFlags, user)
  scope.change(
    { kind: 'declareExchange', vhost, name, type, durable, autoDelete, internal, arguments: spec.arguments, ...by },
    entityText({ entity: 'exchange', name, vhost }),
    done,
  )
}

export function deleteExchange(scope: ChannelScope, { exchange, ifUnused }: ExchangeDeletion, done: () => void): void {
  const name = exchangeName(exchange)
  const { vhost } = scope.host
  if (isReservedName(name)) throw new Refusal({ kind: 'systemExchange', name, vhost })
  checkAccess(scope, 'configure', 'exchange', name)
  scope.change({ kind: 'deleteExchange', vhost, name, ifUnused }, entityText({ entity: 'exchange', name, vhost }), done)
}

export function changeBinding(scope: ChannelScope, kind: 'bind' | 'unbind', spec: BindingSpec, done: () => void): void {
  const entity = spec.destination.kind
  const name = stripLineBreaks(spec.destination.name)
  checkAccess(scope, 'write', entity, name)
  if (entity === 'exchange' && name === '') throw new Refusal({ kind: 'defaultExchange' })
  const source = exchangeName(spec.source)
  checkAccess(scope, 'read', 'exchange', source)
  checkTopicRead(scope, source, spec.routingKey)
  const { vhost, ownerId } = scope.host
  // The model validates the destination and the key.
  const destination = { kind: entity, name } as BindingDestination
  const routingKey = spec.routingKey as RoutingKey
  scope.change(
    { kind, vhost, source, destination, routingKey, arguments: spec.arguments, connection: ownerId },
    entityText({ entity, name, vhost }),
    done,
  )
}

/** Refuses the default exchange, which cannot be declared, deleted or bound. */
function exchangeName(given: string): ExchangeName {
  const name = stripLineBreaks(given)
  if (name === '') throw new Refusal({ kind: 'defaultExchange' })
  return name as ExchangeName // The model validates it.
}

/** Checks and dead-lettering read the exchange's messages, and publish them on behalf of the user who declared it. */
function checkTransactionTargets(scope: ChannelScope, name: ExchangeName, declareArguments: FieldTable): void {
  const { checkQueue, deadLetterExchange } = transactionSettings(declareArguments)
  checkAccess(scope, 'read', 'exchange', name)
  if (checkQueue !== '') checkAccess(scope, 'write', 'queue', checkQueue) // The model refuses an empty name.
  if (deadLetterExchange !== undefined) checkAccess(scope, 'write', 'exchange', deadLetterExchange)
}

/** The reserved prefix and the alternate exchange matter only for an exchange that does not exist yet. */
function checkNewExchange(scope: ChannelScope, name: ExchangeName, declareArguments: FieldTable): void {
  if (isReservedName(name)) throw new Refusal({ kind: 'reservedPrefix', entity: 'exchange', name })
  const alternate = tableLookup(declareArguments, 'alternate-exchange')
  if (alternate?.type !== 'longstr') return // The model refuses other types.
  checkAccess(scope, 'read', 'exchange', name)
  checkAccess(scope, 'write', 'exchange', alternate.value)
}
