/** The commands for the queues, exchanges and bindings of a definitions file. */

import { isDeepStrictEqual } from 'node:util'
import { type FieldTable, tableToPlain } from '@warren/codec'
import type { ExchangeName, QueueName, RoutingKey, VhostName } from '@warren/kernel'
import {
  type BindingDestination,
  type Command,
  type DeclareExchange,
  type DeclareQueue,
  EVENT_EXCHANGE,
  type FormerQueue,
  isReservedName,
  queueTypeOf,
  RABBITMQ_4_DEFINITIONS,
  stripLineBreaks,
  withDefaultType,
} from '@warren/model'
import type { JsonObject } from '../registry/fields.ts'
import { eventExchangeCommand } from '../vhosts/event-exchange.ts'
import { flagField, InvalidDefinition, listField, objectField, tableField, textField } from './definition-fields.ts'
import { type ImportContext, vhostField } from './import-context.ts'

/** Exports contain server-named queues unless they are exclusive. They are only restored as part of a copy. */
const SERVER_NAMED_PREFIX = 'amq.gen-'
const RESERVED = "skipped: names that begin with 'amq.' are reserved"
const DIFFERS = 'not changed: it exists with other properties or arguments'

/** A queue that exists is never changed, as in RabbitMQ. */
export function queueCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const { node, app } = context.place
  const vhost = vhostField(context, item)
  const name = nameField<QueueName>(item, 'name')
  const serverNamed = isRestoredServerNamed(context, name)
  if (isReservedName(name) && !serverNamed) return skipped(context, RESERVED)
  const flags = {
    durable: flagField(item, 'durable', true),
    autoDelete: flagField(item, 'auto_delete', false),
    exclusive: false,
  }
  const defaultType = app.metadata.defaultQueueType(vhost) ?? node.settings.defaultQueueType
  const given = tableField(item, 'arguments')
  const command: DeclareQueue = {
    kind: 'declareQueue',
    vhost,
    name,
    ...flags,
    serverNamed,
    arguments: context.isCopy === true ? given : withDefaultType(given, defaultType, flags),
    leader: node.id,
    mirrors: [],
    ...(item['former'] === undefined ? {} : { former: formerOf(objectField(item, 'former')) }),
  }
  const known = app.metadata.queue(vhost, name)
  if (known !== undefined) return isAlike(known, command) ? [] : skipped(context, DIFFERS)
  const type = queueTypeOf(command.arguments)
  if (textField(item, 'type', type) !== type) {
    context.warn(`"type" is ignored, as in RabbitMQ, and the queue is ${type}: use the argument x-queue-type`)
  }
  return [command]
}

function isRestoredServerNamed({ isCopy }: ImportContext, name: string): boolean {
  return isCopy === true && name.startsWith(SERVER_NAMED_PREFIX)
}

function formerOf(former: JsonObject): FormerQueue {
  return {
    names: listField(former, 'names', textField<QueueName>),
    declarations: listField(former, 'arguments', tableField),
    original: tableField(former, 'original_arguments'),
    reorderedAt: 0,
  }
}

/** An exchange that exists is never changed, as in RabbitMQ. */
export function exchangeCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const vhost = vhostField(context, item)
  const name = nameField<ExchangeName>(item, 'name')
  if (name === EVENT_EXCHANGE) return eventExchangeCommands(context, vhost)
  const known = context.place.app.metadata.exchange(vhost, name)
  // Exports of RabbitMQ 4 list the predeclared exchanges too.
  if (name === '' || isReservedName(name)) return isPredeclared(context, name) ? [] : skipped(context, RESERVED)
  const command: DeclareExchange = {
    kind: 'declareExchange',
    vhost,
    name,
    type: textField(item, 'type'),
    durable: flagField(item, 'durable', true),
    autoDelete: flagField(item, 'auto_delete', false),
    internal: flagField(item, 'internal', false),
    arguments: tableField(item, 'arguments'),
  }
  if (known === undefined) return [command]
  const isSame = isAlike(known, command) && known.type === command.type && known.internal === command.internal
  return isSame ? [] : skipped(context, DIFFERS)
}

export function bindingCommands(context: ImportContext, item: JsonObject): readonly Command[] {
  const vhost = vhostField(context, item)
  const source = nameField<ExchangeName>(item, 'source')
  const destination = destinationOf(item)
  const routingKey = textField<RoutingKey>(item, 'routing_key', '')
  if (source === '') {
    const isImplicit = destination.kind === 'queue' && (destination.name as string) === routingKey
    return isImplicit ? [] : skipped(context, 'skipped: the default exchange routes by queue name only')
  }
  const { kind, name } = destination
  const isToSkipped = kind === 'queue' && isReservedName(name) && !isRestoredServerNamed(context, name)
  if (isToSkipped && context.place.app.metadata.queue(vhost, name) === undefined) return skipped(context, RESERVED)
  const bind: Command = {
    kind: 'bind',
    vhost,
    source,
    destination,
    routingKey,
    arguments: tableField(item, 'arguments'),
  }
  return source === EVENT_EXCHANGE ? [...eventExchangeCommands(context, vhost), bind] : [bind]
}

/** A file that mentions the event exchange comes from a broker on which it was enabled. */
function eventExchangeCommands({ place: { app } }: ImportContext, vhost: VhostName): readonly Command[] {
  const isMissing = app.metadata.exchange(vhost, EVENT_EXCHANGE) === undefined
  return isMissing && app.metadata.featureFlags.has(RABBITMQ_4_DEFINITIONS.name) ? [eventExchangeCommand(vhost)] : []
}

function destinationOf(item: JsonObject): BindingDestination {
  const kind = textField(item, 'destination_type')
  if (kind === 'queue') return { kind, name: nameField(item, 'destination') }
  if (kind === 'exchange') return { kind, name: nameField(item, 'destination') }
  throw new InvalidDefinition('"destination_type" must be "queue" or "exchange"')
}

/** Drops line breaks, as a declaration by a client does. */
function nameField<Name extends string>(item: JsonObject, key: string): Name {
  return stripLineBreaks(textField(item, key)) as Name // Validated with the command.
}

/** Looks into any vhost, because the object's own vhost may not have been imported yet. */
function isPredeclared({ place: { app } }: ImportContext, name: ExchangeName): boolean {
  const [vhost] = app.metadata.vhosts()
  return vhost !== undefined && app.metadata.exchange(vhost.name, name) !== undefined
}

function skipped({ warn }: ImportContext, reason: string): readonly Command[] {
  warn(reason)
  return []
}

type Declared = { readonly durable: boolean; readonly autoDelete: boolean; readonly arguments: FieldTable }

function isAlike(left: Declared, right: Declared): boolean {
  const plain = ({ arguments: table }: Declared) => ({ 'x-queue-type': 'classic', ...tableToPlain(table, BigInt) })
  return (
    left.durable === right.durable &&
    left.autoDelete === right.autoDelete &&
    isDeepStrictEqual(plain(left), plain(right))
  )
}
