/** The requests of the management node: queues, exchanges, bindings and token renewal. */
import {
  fromFieldTable,
  type MapEntry,
  mapLookup,
  stringValue,
  textOf,
  toFieldTable,
  type Value,
} from '@warren/amqp10-codec'
import { ByteWriter, decodeTableBody, encodeEntry, type FieldTable } from '@warren/codec'
import type { BindingSpec, DeclaredQueue } from '@warren/session'
import { LinkError } from '../frames/errors.ts'
import { uint } from '../frames/performatives.ts'
import type { LinkHost } from '../links/link-host.ts'
import { checkName, percentDecoded } from '../nodes/addresses.ts'

export type Respond = (status: number, body?: Value) => void

interface Request {
  readonly host: LinkHost
  readonly method: string
  readonly path: string
  readonly body: Value
  readonly respond: Respond
}

/** `part` is the variable part of the path, still percent-encoded. */
type Handler = (request: Request, part: string) => void

const ROUTES: readonly (readonly [method: string, path: RegExp, handler: Handler])[] = [
  ['GET', /^\/queues\/([^/]+)$/, (request, part) => declareQueue(request, part, true)],
  ['PUT', /^\/queues\/([^/]+)$/, (request, part) => declareQueue(request, part, false)],
  ['DELETE', /^\/queues\/([^/]+)$/, deleteQueue],
  ['DELETE', /^\/queues\/([^/]+)\/messages$/, purgeQueue],
  ['PUT', /^\/exchanges\/([^/]*)$/, declareExchange],
  ['DELETE', /^\/exchanges\/([^/]*)$/, deleteExchange],
  ['POST', /^\/bindings$/, bind],
  ['GET', /^\/bindings\?(.*)$/, listBindings],
  ['DELETE', /^\/bindings\/(.*)$/, unbind],
  ['PUT', /^\/auth\/tokens$/, renewToken],
]

/** Throws a `LinkError` for a bad request. The session's refusals go to `host.onRefusal`. */
export function handleRequest(request: Request): void {
  const target = request.path.startsWith('/bindings?') ? request.path : request.path.replace(/\?.*/s, '')
  for (const [method, path, handler] of ROUTES) {
    const match = method === request.method ? path.exec(target) : null
    if (match === null) continue
    handler(request, match[1] ?? '')
    return
  }
  throw new LinkError('not-implemented', `unknown request: ${request.method} ${request.path}`)
}

function declareQueue({ host, body, respond }: Request, part: string, passive: boolean): void {
  const spec = {
    queue: nameIn(part),
    durable: flagOf(body, 'durable', true),
    exclusive: flagOf(body, 'exclusive', false),
    autoDelete: flagOf(body, 'auto_delete', false),
    arguments: argumentsOf(body),
    passive,
    isOfAnyOwner: true,
  }
  if (/[\r\n]/.test(spec.queue)) throw new LinkError('invalid-field', 'a queue name must not contain a line break')
  host.channel.declareQueue(spec, (declared) => respond(declared.isNew ? 201 : 200, queueValue(host, declared)))
}

/** A direct reply-to address has no record. */
function queueValue({ channel, connection }: LinkHost, { queue, messageCount, consumerCount }: DeclaredQueue): Value {
  const record = channel.findQueue(queue)
  const replicas = record === undefined ? [] : channel.replicaNames(record).map(stringValue)
  return mapValue({
    name: stringValue(queue),
    vhost: stringValue(connection.session.vhost),
    durable: flagValue(record?.durable ?? false),
    auto_delete: flagValue(record?.autoDelete ?? true),
    exclusive: flagValue(record === undefined || record.exclusiveOwner !== undefined),
    type: stringValue(record?.settings.type ?? 'rabbit_volatile_queue'),
    arguments: fromFieldTable(record?.arguments ?? []),
    ...(replicas[0] && { leader: replicas[0], replicas: { type: 'array', value: replicas } }),
    message_count: { type: 'ulong', value: messageCount },
    consumer_count: uint(consumerCount),
  })
}

/** RabbitMQ's encoding. rhea decodes it as 0 or 1, and RabbitMQ's JavaScript client compares the result with 1. */
function flagValue(value: boolean): Value {
  return { type: 'boolean', value, isWide: true }
}

function deleteQueue({ host, respond }: Request, part: string): void {
  host.channel.deleteQueue({ queue: nameIn(part), ifUnused: false, ifEmpty: false }, (count) =>
    respond(200, countValue(count)),
  )
}

function purgeQueue({ host, respond }: Request, part: string): void {
  host.channel.purgeQueue(nameIn(part), (count) => respond(200, countValue(count)))
}

function declareExchange({ host, body, respond }: Request, part: string): void {
  const spec = {
    exchange: nameIn(part),
    type: textField(body, 'type') ?? 'direct',
    durable: flagOf(body, 'durable', true),
    autoDelete: flagOf(body, 'auto_delete', false),
    internal: flagOf(body, 'internal', false),
    arguments: argumentsOf(body),
  }
  host.channel.declareExchange(spec, () => respond(204))
}

function deleteExchange({ host, respond }: Request, part: string): void {
  host.channel.deleteExchange({ exchange: nameIn(part), ifUnused: false }, () => respond(204))
}

function bind({ host, body, respond }: Request): void {
  const binding = {
    source: textField(body, 'source') ?? '',
    destination: destinationOf(textField(body, 'destination_queue'), textField(body, 'destination_exchange')),
    routingKey: textField(body, 'binding_key') ?? '',
    arguments: argumentsOf(body),
  }
  host.channel.changeBinding('bind', binding, () => respond(204))
}

function listBindings({ host, respond }: Request, query: string): void {
  const { source, destination, routingKey } = bindingIn(query.replaceAll('+', ' ').split('&'))
  host.channel.listBindings(source, destination, (bindings) => {
    const matching = bindings.filter((binding) => binding.routingKey === routingKey)
    respond(200, { type: 'list', value: matching.map(bindingValue) })
  })
}

function unbind({ host, respond }: Request, segment: string): void {
  const parameters = segment.split(';')
  const binding = bindingIn(parameters)
  const encoded = Buffer.from(parameterIn(parameters, 'args') ?? '', 'base64url')
  const table = decodeTableBody(encoded, 0, encoded.length)
  // No binding has arguments that cannot be decoded, and deleting a missing binding succeeds.
  if (table.ok) host.channel.changeBinding('unbind', { ...binding, arguments: table.value }, () => respond(204))
  else respond(204)
}

function renewToken({ host, body, respond }: Request): void {
  const token = body.type === 'binary' ? Buffer.from(body.value).toString() : textOf(body)
  if (token === undefined) throw new LinkError('invalid-field', 'the body must be the new token')
  const resume = host.suspend()
  host.connection.renewToken(token, (error) => {
    if (error === undefined) respond(204)
    else host.onRefusal(error)
    resume()
  })
}

/** Clients treat `args` as opaque, so it holds the arguments themselves and not their hash. */
function bindingValue({ source, destination, routingKey, arguments: table }: BindingSpec): Value {
  const encoded = new ByteWriter()
  for (const entry of table) encodeEntry(entry, encoded)
  const parts = [
    `src=${encodeURIComponent(source)}`,
    `dst${destination.kind.charAt(0)}=${encodeURIComponent(destination.name)}`,
    `key=${encodeURIComponent(routingKey)}`,
    `args=${encoded.view().toString('base64url')}`,
  ]
  return mapValue({
    source: stringValue(source),
    [`destination_${destination.kind}`]: stringValue(destination.name),
    binding_key: stringValue(routingKey),
    arguments: fromFieldTable(table),
    location: stringValue(`/bindings/${parts.join(';')}`),
  })
}

function bindingIn(parameters: readonly string[]): Omit<BindingSpec, 'arguments'> {
  const parts = ['src', 'dstq', 'dste', 'key'].map((name) => parameterIn(parameters, name))
  const [source, queue, exchange, key] = parts.map((part) => part && nameIn(part))
  if (source === undefined || key === undefined) throw new LinkError('invalid-field', 'a binding needs src and key')
  return { source, destination: destinationOf(queue, exchange), routingKey: key }
}

function parameterIn(parameters: readonly string[], name: string): string | undefined {
  return parameters.find((parameter) => parameter.startsWith(`${name}=`))?.slice(name.length + 1)
}

function destinationOf(queue: string | undefined, exchange: string | undefined): BindingSpec['destination'] {
  if (queue !== undefined) return { kind: 'queue', name: queue }
  if (exchange !== undefined) return { kind: 'exchange', name: exchange }
  throw new LinkError('invalid-field', 'a binding needs a destination')
}

function nameIn(part: string): string {
  return checkName(percentDecoded(part))
}

function field(body: Value, name: string, type: Value['type']): Value | undefined {
  if (body.type !== 'map' && body.type !== 'null') throw new LinkError('invalid-field', 'the body must be a map')
  const value = mapLookup(body, name)
  if (value === undefined || value.type === 'null') return undefined
  if (value.type === type || (type === 'string' && value.type === 'symbol')) return value
  throw new LinkError('invalid-field', `'${name}' must be a ${type}`)
}

function flagOf(body: Value, name: string, fallback: boolean): boolean {
  const value = field(body, name, 'boolean')
  return value?.type === 'boolean' ? value.value : fallback
}

function textField(body: Value, name: string): string | undefined {
  const text = textOf(field(body, name, 'string'))
  return text && checkName(text)
}

function argumentsOf(body: Value): FieldTable {
  const value = field(body, 'arguments', 'map')
  return value?.type === 'map' ? toFieldTable(value.value) : []
}

function countValue(count: number): Value {
  return mapValue({ message_count: { type: 'ulong', value: count } })
}

function mapValue(entries: Readonly<Record<string, Value>>): Value {
  return { type: 'map', value: Object.entries(entries).map(([key, value]): MapEntry => [stringValue(key), value]) }
}
