/** Validates and reads the shovel parameter, with RabbitMQ's error texts (RabbitMQ: Configuring Dynamic Shovels). */
import type { BasicProperties, FieldTable, Method } from '@warren/codec'
import type { Json } from '@warren/model'
import { isInnerAddress } from '../addresses/broker-address.ts'
import {
  type Amqp10Target,
  areAmqp10Properties,
  areSimpleValues,
  isLinkAddress,
  readAmqp10Target,
} from './amqp10-fields.ts'
import {
  areArguments,
  type Check,
  type Fault,
  fault,
  faultsOf,
  isAddress,
  isFlag,
  isNumber,
  isObject,
  isOneOf,
  isShortText,
  isText,
  type JsonObject,
  type Rules,
  wrongValue,
} from './field-rules.ts'

export const ACK_MODES = ['no-ack', 'on-publish', 'on-confirm'] as const
export type AckMode = (typeof ACK_MODES)[number]

/** A shovel consumes from a queue, from an exchange through a queue of its own, or from an AMQP 1.0 address. */
type ShovelOrigin =
  | { readonly kind: 'queue'; readonly queue: string; readonly arguments: JsonObject; readonly isPredeclared: boolean }
  | { readonly kind: 'exchange'; readonly exchange: string; readonly routingKey: string; readonly isTemporary: boolean }
  | { readonly kind: 'address'; readonly address: string }

/**
 * Key of the settings of `OnDemand` in a parameter. Only a migration sets it: validation rejects it from operators.
 */
export const ON_DEMAND = 'src-on-demand'

export interface OnDemand {
  readonly pollMs: number
  /** True: messages move only while the destination queue has consumers. False: a backlog moves as well. */
  readonly needsConsumers: boolean
  /** Whether the settings of the queue let messages leave it without a consumer. */
  readonly mayExpire: boolean
}

/** Key of the settings of `KeepProtocol`. As with `ON_DEMAND`, only a migration sets it. */
export const KEEP_PROTOCOL = 'keep-protocol'

/** Each message is published with AMQP 1.0 if it was first published with it. Both brokers must serve both protocols. */
interface KeepProtocol {
  /** False: a remote source is inspected only after it has failed to deliver a message over AMQP 0-9-1. */
  readonly inspects: boolean
  /** That of the source queue. */
  readonly deliveryLimit: number | undefined
}

export type Declaration = Extract<
  Method,
  { kind: 'queue.declare' | 'queue.bind' | 'exchange.declare' | 'exchange.bind' }
>

/** A shovel from the configuration of a node. It runs on that node only and belongs to no virtual host. */
export interface StaticShovel {
  readonly name: string
  readonly settings: ShovelSettings
}

/** The `vhost` of a static shovel, in its identity and status. */
export const NO_VHOST = ''

export interface ShovelSettings {
  /** Only for a static shovel. The declarations run on every new connection. */
  readonly static?: {
    readonly sourceDeclarations: readonly Declaration[]
    readonly destinationDeclarations: readonly Declaration[]
    readonly consumerArguments: FieldTable
  }
  readonly source: {
    readonly addresses: readonly string[]
    readonly origin: ShovelOrigin
    /** `src-queue-args`, for the queue of an exchange or a topic. A static shovel has none. */
    readonly backlogArguments?: JsonObject
    readonly consumerArguments: JsonObject
    readonly prefetch: number
    /** Undefined: the shovel consumes permanently. */
    readonly onDemand: OnDemand | undefined
    /** Ends the shovel after a number of messages, or after as many as the queue held at the start. */
    readonly endsAfter: number | 'queue-length' | undefined
  }
  readonly destination: {
    readonly addresses: readonly string[]
    /** Undefined for an AMQP 0-9-1 destination. */
    readonly amqp10: Amqp10Target | undefined
    readonly queue: string | undefined
    readonly queueArguments: JsonObject
    /** If true, the shovel waits for the queue instead of declaring it. */
    readonly isPredeclared: boolean
    /** An undefined exchange or routing key keeps that of each message. */
    readonly exchange: string | undefined
    readonly routingKey: string | undefined
    readonly properties: BasicProperties
    readonly tellsWay: boolean
    readonly tellsTime: boolean
  }
  readonly keepsProtocol: KeepProtocol | undefined
  readonly ackMode: AckMode
  /** 0 disables reconnection. */
  readonly reconnectMs: number
}

const PREFETCH = 1000
const RECONNECT_SECONDS = 5
const ENDINGS = 'a number greater than or equal to 0, "never" or "queue-length"'

const isProtocol: Check = (name, value) => {
  // RabbitMQ 4.2's protocol for the local cluster. Warren always uses it for an address without a host.
  if (value === 'local') return []
  return isOneOf('amqp10', 'amqp091')(name, value)
}

const isEnding: Check = (name, value) => {
  const isCount = typeof value === 'number' && Number.isSafeInteger(value) && value >= 0
  if (isCount || value === 'never' || value === 'queue-length') return []
  return [wrongValue(name, value, ENDINGS)]
}

/** An AMQP 1.0 source does not report the length of its queue. */
const isAmqp10Ending: Check = (name, value) =>
  value === 'queue-length'
    ? [fault(name, `${name} should be a number greater than or equal to 0 or "never" with the protocol amqp10`)]
    : isEnding(name, value)

const isInteger: Check = (name, value) =>
  typeof value === 'number' && !Number.isInteger(value)
    ? [wrongValue(name, value, 'an integer')]
    : isNumber(name, value)

/** Keyed by the property's name in a parameter. */
const PROPERTIES: Readonly<Record<string, readonly [field: keyof BasicProperties, check: Check]>> = {
  content_type: ['contentType', isText],
  content_encoding: ['contentEncoding', isText],
  delivery_mode: ['deliveryMode', isNumber],
  priority: ['priority', isNumber],
  correlation_id: ['correlationId', isText],
  reply_to: ['replyTo', isText],
  expiration: ['expiration', isText],
  message_id: ['messageId', isText],
  timestamp: ['timestamp', isInteger],
  type: ['type', isText],
  user_id: ['userId', isText],
  app_id: ['appId', isText],
  cluster_id: ['clusterId', isText],
}
const PROPERTY_RULES: Rules = Object.fromEntries(Object.entries(PROPERTIES).map(([name, [, check]]) => [name, check]))
const areProperties: Check = (name, value) =>
  Array.isArray(value) && value.length === 0 ? [] : faultsOf(name, PROPERTY_RULES, value)

const BASIC_SOURCE: Rules = {
  'src-exchange': isText,
  'src-exchange-key': isText,
  'src-queue': isText,
  'src-queue-args': areArguments,
  'src-queue-temporary': isFlag,
  'src-consumer-args': areArguments,
  'src-predeclared': isFlag,
  'prefetch-count': isNumber,
  'src-prefetch-count': isNumber,
  'delete-after': isEnding,
  'src-delete-after': isEnding,
}

const BASIC_DESTINATION: Rules = {
  'dest-exchange': isShortText,
  'dest-exchange-key': isShortText,
  'dest-queue': isShortText,
  'dest-queue-args': areArguments,
  'dest-predeclared': isFlag,
  'add-forward-headers': isFlag,
  'add-timestamp-header': isFlag,
  'dest-add-forward-headers': isFlag,
  'dest-add-timestamp-header': isFlag,
  'publish-properties': areProperties,
  'dest-publish-properties': areProperties,
}

const AMQP10_DESTINATION: Rules = {
  'dest-address': { needed: isLinkAddress },
  'dest-add-forward-headers': isFlag,
  'dest-add-timestamp-header': isFlag,
  'dest-application-properties': areSimpleValues,
  'dest-message-annotations': areSimpleValues,
  'dest-properties': areAmqp10Properties,
}

/** `mayEnter` returns why the user may not access a local vhost, if so. */
export function shovelFaults(
  name: string,
  value: Json,
  mayEnter: (vhost: string) => string | undefined,
): readonly Fault[] {
  const source: Rules = isAmqp10(value, 'src')
    ? {
        'src-address': { needed: isLinkAddress },
        'src-queue-args': areArguments,
        'src-prefetch-count': isNumber,
        'src-delete-after': isAmqp10Ending,
      }
    : BASIC_SOURCE
  const rules: Rules = {
    'reconnect-delay': isNumber,
    'ack-mode': isOneOf(...ACK_MODES),
    'src-protocol': isProtocol,
    'dest-protocol': isProtocol,
    'src-uri': { needed: isAddress(mayEnter) },
    ...source,
    'dest-uri': { needed: isAddress(mayEnter) },
    ...(isAmqp10(value, 'dest') ? AMQP10_DESTINATION : BASIC_DESTINATION),
  }
  return [...(isObject(value) ? contradictions(value) : []), ...faultsOf(name, rules, value)]
}

export function isAmqp10(shovel: Json, end: 'src' | 'dest'): boolean {
  return isObject(shovel) && shovel[`${end}-protocol`] === 'amqp10'
}

function contradictions(value: JsonObject): readonly Fault[] {
  const has = (key: string): boolean => value[key] !== undefined
  const faults: Fault[] = []
  if (!has('src-exchange') && !has('src-queue') && !isAmqp10(value, 'src'))
    faults.push(fault('src-queue', "Must specify 'src-exchange' or 'src-queue'"))
  if (has('src-exchange') && has('src-queue'))
    faults.push(fault('src-queue', "Cannot specify 'src-exchange' and 'src-queue'"))
  if (value['ack-mode'] === 'no-ack' && typeof (value['src-delete-after'] ?? value['delete-after']) === 'number')
    faults.push(fault('ack-mode', "Cannot specify 'no-ack' and numerical 'delete-after'"))
  for (const end of ['src', 'dest']) {
    const hasHost = addressesOf(value[`${end}-uri`]).some((address) => !isInnerAddress(address))
    if (value[`${end}-protocol`] === 'local' && hasHost)
      faults.push(fault(`${end}-uri`, `${end}-protocol local needs an address without a host, such as amqp:///VHOST`))
  }
  if (has('dest-exchange') && has('dest-queue'))
    faults.push(fault('dest-queue', "Cannot specify 'dest-exchange' and 'dest-queue'"))
  return faults
}

/** `value` must have passed `shovelFaults`. */
export function readShovel(value: JsonObject, areQueuesPredeclared = false): ShovelSettings {
  const text = (key: string): string | undefined => {
    const field = value[key]
    return typeof field === 'string' ? field : undefined
  }
  /** The value of the first key that is present. Later keys are older spellings. */
  const first = (...keys: readonly string[]): Json | undefined =>
    keys.map((key) => value[key]).find((field) => field !== undefined)
  const number = (field: Json | undefined, usual: number): number => (typeof field === 'number' ? field : usual)
  const endsAfter = first('src-delete-after', 'delete-after')
  const queue = text('src-queue')
  const onDemand = value[ON_DEMAND]
  const keepsProtocol = value[KEEP_PROTOCOL]
  const isPredeclared = (value['src-predeclared'] ?? areQueuesPredeclared) === true
  const destinationQueue = text('dest-queue')
  return {
    source: {
      addresses: addressesOf(value['src-uri']),
      origin: isAmqp10(value, 'src')
        ? { kind: 'address', address: text('src-address') ?? '' }
        : queue === undefined
          ? {
              kind: 'exchange',
              exchange: text('src-exchange') ?? '',
              routingKey: text('src-exchange-key') ?? '',
              isTemporary: value['src-queue-temporary'] === true,
            }
          : { kind: 'queue', queue, arguments: objectOf(value['src-queue-args']), isPredeclared },
      backlogArguments: objectOf(value['src-queue-args']),
      consumerArguments: objectOf(value['src-consumer-args']),
      prefetch: Math.min(
        65_535,
        Math.max(0, Math.floor(number(first('src-prefetch-count', 'prefetch-count'), PREFETCH))),
      ),
      onDemand: isObject(onDemand)
        ? {
            pollMs: Number(onDemand['poll-ms']),
            needsConsumers: onDemand['needs-consumers'] === true,
            mayExpire: onDemand['may-expire'] === true,
          }
        : undefined,
      endsAfter: endsAfter === 'queue-length' || typeof endsAfter === 'number' ? endsAfter : undefined,
    },
    destination: {
      addresses: addressesOf(value['dest-uri']),
      amqp10: isAmqp10(value, 'dest') ? readAmqp10Target(value) : undefined,
      queue: destinationQueue,
      queueArguments: objectOf(value['dest-queue-args']),
      isPredeclared: (value['dest-predeclared'] ?? areQueuesPredeclared) === true,
      exchange: destinationQueue === undefined ? text('dest-exchange') : '',
      routingKey: destinationQueue ?? text('dest-exchange-key'),
      properties: propertiesOf(objectOf(first('dest-publish-properties', 'publish-properties'))),
      tellsWay: first('dest-add-forward-headers', 'add-forward-headers') === true,
      tellsTime: first('dest-add-timestamp-header', 'add-timestamp-header') === true,
    },
    keepsProtocol: isObject(keepsProtocol)
      ? {
          inspects: keepsProtocol['inspects'] === true,
          deliveryLimit:
            typeof keepsProtocol['delivery-limit'] === 'number' ? keepsProtocol['delivery-limit'] : undefined,
        }
      : undefined,
    // A message that waits for link credit has not been published, so only its outcome can settle it.
    ackMode: ACK_MODES.find((mode) => mode === value['ack-mode'] && !isAmqp10(value, 'dest')) ?? 'on-confirm',
    reconnectMs: Math.max(0, number(value['reconnect-delay'], RECONNECT_SECONDS)) * 1000,
  }
}

export function addressesOf(value: Json | undefined): readonly string[] {
  return (Array.isArray(value) ? value : [value]).filter((one): one is string => typeof one === 'string')
}

function objectOf(value: Json | undefined): JsonObject {
  return isObject(value) ? value : {}
}

function propertiesOf(value: JsonObject): BasicProperties {
  // A stored shovel can have a timestamp that cannot be encoded.
  const { timestamp } = value
  const valid = timestamp === undefined ? value : { ...value, timestamp: Math.floor(Number(timestamp)) }
  return Object.fromEntries(Object.entries(valid).map(([name, field]) => [PROPERTIES[name]?.[0] ?? name, field]))
}
