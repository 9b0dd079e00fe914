/** Declares and deletes exchanges and bindings, with the checks in RabbitMQ 3.10's order. */
import { permissionsToReadExchange } from '@warren/auth'
import type { FieldTable } from '@warren/codec'
import type { ExchangeName, RoutingKey } from '@warren/kernel'
import { type BindingDestination, entityText, isExchangeType, isReservedName, stripLineBreaks } from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import type { Grant } from '../requests/grants.ts'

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
  const { vhost, user, grants } = scope.host
  const { current: metadata } = scope.broker.metadata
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
  if (isReservedName(name) && metadata.exchange(vhost, name) === undefined) {
    grants.authorize('configure', 'exchange', name) // RabbitMQ reports a missing permission first.
    throw new Refusal({ kind: 'reservedPrefix', entity: 'exchange', name })
  }
  scope.change(
    () =>
      grants.authorizeCommand({
        kind: 'declareExchange',
        vhost,
        name,
        type,
        durable,
        autoDelete,
        internal,
        arguments: spec.arguments,
        user,
      }),
    entityText({ entity: 'exchange', name, vhost }),
    done,
  )
}

export function deleteExchange(scope: ChannelScope, { exchange, ifUnused }: ExchangeDeletion, done: () => void): void {
  const name = exchangeName(exchange)
  const { vhost, grants } = scope.host
  if (isReservedName(name)) throw new Refusal({ kind: 'systemExchange', name, vhost })
  const authorize = () => grants.authorizeCommand({ kind: 'deleteExchange', vhost, name, ifUnused })
  scope.change(authorize, entityText({ entity: 'exchange', name, vhost }), done)
}

export function changeBinding(scope: ChannelScope, kind: 'bind' | 'unbind', spec: BindingSpec, done: () => void): void {
  const entity = spec.destination.kind
  const name = stripLineBreaks(spec.destination.name)
  const { vhost, ownerId, grants } = scope.host
  if ((entity === 'exchange' && name === '') || stripLineBreaks(spec.source) === '') {
    grants.authorize('write', entity, name) // RabbitMQ reports a missing permission first.
    throw new Refusal({ kind: 'defaultExchange' })
  }
  const source = exchangeName(spec.source)
  // The model validates the destination and the key.
  const destination = { kind: entity, name } as BindingDestination
  const routingKey = spec.routingKey as RoutingKey
  scope.change(
    () =>
      grants.authorizeCommand({
        kind,
        vhost,
        source,
        destination,
        routingKey,
        arguments: spec.arguments,
        connection: ownerId,
      }),
    entityText({ entity, name, vhost }),
    done,
  )
}

/** The grants that a subscription to an exchange holds, besides the one for its queue. */
export function bindingGrants({ broker, host }: ChannelScope, { source, routingKey }: BindingSpec): readonly Grant[] {
  const { current: metadata } = broker.metadata
  return host.grants.authorizeAll(permissionsToReadExchange(metadata, host.vhost, exchangeName(source), routingKey))
}

/** Refuses the default exchange, which cannot be declared, deleted or bound. */
function exchangeName(given: string): ExchangeName {
  const name = stripLineBreaks(given)
  if (name === '') throw new Refusal({ kind: 'defaultExchange' })
  return name as ExchangeName // The model validates it.
}
