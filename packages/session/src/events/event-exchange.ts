/**
 * Publishes broker events to `amq.rabbitmq.event` while it is enabled. Each node reports its own connections, channels,
 * consumers, logins and alarms. Every node applies metadata changes, so only the first running member reports those.
 * As in RabbitMQ, events are not confirmed: those of a node that fails can be lost.
 */

import type { LoginFact } from '@warren/auth'
import type { ConnectionFacts, ConsumeOptions } from '@warren/broker'
import { ByteWriter, encodeContent, type PlainTable, plainToTable, tableToPlain } from '@warren/codec'
import type { Clock, NodeId, VhostName } from '@warren/kernel'
import {
  type BindingRecord,
  type ChangeEntry,
  describeEvent,
  EVENT_EXCHANGE,
  EVENT_EXCHANGE_PARAMETER,
  type MetadataEvent,
  type Proposal,
} from '@warren/model'
import { initiatorHeaders, ownEventOf } from './change-events.ts'
import { DeferredPublisher, type DeferredPublisherOptions } from './deferred-publisher.ts'
import { bindingDeleted, eventsOf } from './metadata-events.ts'

interface EventExchangeOptions extends DeferredPublisherOptions {
  readonly nodeId: NodeId
  readonly nodeName: string
  readonly incarnation: number
  readonly clock: Clock
  readonly usesAnnotations: boolean
}

interface EventChannel {
  readonly host: Pick<ConnectionFacts, 'serial' | 'user' | 'vhost'>
  readonly name: string
  readonly number: number
  readonly serial: number
}

interface EventConsumer extends Pick<ConsumeOptions, 'noAck' | 'exclusive' | 'prefetch' | 'arguments'> {
  readonly tag: string
  readonly record: { readonly name: string }
}

/** The smallest frame size that a client may negotiate. Headers cannot span frames. */
const EVENT_BYTES_MAX = 4_096
const NAME_BYTES_MAX = 255
/** The record of a deleted binding, which stays in memory until its event is published. */
const BINDING_RECORD_BYTES = 200
const PERSISTENT = 2
const NO_BODY = Buffer.alloc(0)

export class EventExchange {
  readonly #options: EventExchangeOptions
  readonly #publisher: DeferredPublisher
  #vhosts: readonly VhostName[] = []

  constructor(options: EventExchangeOptions) {
    this.#options = options
    this.#publisher = new DeferredPublisher(options, EVENT_EXCHANGE)
    this.readVhosts()
  }

  /** Finds the vhosts that have the exchange. */
  readVhosts(): void {
    const parameters = [...this.#options.metadata.current.parameters()]
    const own = parameters.filter(({ component }) => component === EVENT_EXCHANGE_PARAMETER)
    this.#vhosts = own.map(({ vhost }) => vhost as VhostName) // A parameter's vhost exists.
  }

  metadataChanged(event: MetadataEvent, proposal?: Proposal): void {
    if ('exchange' in event && event.exchange.name === EVENT_EXCHANGE) this.readVhosts()
    if (event.kind === 'vhostDeleted') this.readVhosts()
    if (this.#vhosts.length === 0 || !this.#isReporter()) return

    // The entry of a vhost follows those of its queues.
    const entry = proposal && describeEvent(event, proposal, this.#options.metadata.current).at(-1)
    const { actor, cause } = proposal?.origin ?? {}
    const initiator = proposal?.origin === undefined ? {} : initiatorHeaders(entry ?? { actor, cause })
    if (event.kind === 'unbound') {
      this.#publishUnbound(event.bindings, initiator)
      return
    }
    const events = eventsOf(event)
    for (const [routingKey, headers] of events) this.#publish(routingKey, { ...headers, ...initiator })
    if (entry !== undefined && (events.length === 0 || event.kind === 'queueChanged')) this.changeReported(entry)
  }

  /** For a change that has no event in RabbitMQ. */
  changeReported(entry: ChangeEntry): void {
    if (this.#vhosts.length > 0) this.#publish(...ownEventOf(entry))
  }

  connection(action: 'created' | 'closed', connection: { facts(): ConnectionFacts }): void {
    if (this.#vhosts.length === 0) return
    const facts = connection.facts()
    const { peerHost, peerPort, host, port, tls } = facts.transport
    this.#publish(`connection.${action}`, {
      pid: this.#processId(facts.serial),
      node: this.#options.nodeName,
      name: facts.name,
      user: facts.user,
      user_who_performed_action: facts.user,
      vhost: facts.vhost,
      peer_host: peerHost,
      peer_port: peerPort,
      host,
      port,
      ssl: tls !== undefined,
      auth_mechanism: facts.authMechanism,
      timeout: facts.heartbeatSeconds,
      frame_max: facts.frameMax,
      channel_max: facts.channelMax,
      connected_at: Math.floor(facts.connectedAtMs),
      client_properties: tableToPlain(facts.clientProperties),
    })
  }

  channel(action: 'created' | 'closed', { host, name, number, serial }: EventChannel): void {
    if (this.#vhosts.length === 0) return
    this.#publish(`channel.${action}`, {
      pid: this.#processId(serial),
      connection: this.#processId(host.serial),
      name,
      number,
      user: host.user,
      user_who_performed_action: host.user,
      vhost: host.vhost,
    })
  }

  consumer(action: 'created' | 'deleted', { host, serial }: EventChannel, options: EventConsumer): void {
    if (this.#vhosts.length === 0) return
    this.#publish(`consumer.${action}`, {
      consumer_tag: options.tag,
      channel: this.#processId(serial),
      queue: options.record.name,
      vhost: host.vhost,
      exclusive: options.exclusive,
      ack_required: !options.noAck,
      prefetch_count: options.prefetch,
      arguments: tableToPlain(options.arguments),
      user_who_performed_action: host.user,
    })
  }

  login({ user, peer, protocol, mechanism, problem }: LoginFact): void {
    if (this.#vhosts.length === 0) return
    const headers = { name: user, peer, protocol, auth_mechanism: mechanism }
    this.#publish(`user.authentication.${problem === undefined ? 'success' : 'failure'}`, headers)
  }

  alarm(source: string, isRaised: boolean): void {
    this.#publish(isRaised ? 'alarm.set' : 'alarm.cleared', { source, node: this.#options.nodeName })
  }

  #isReporter(): boolean {
    let first: NodeId | undefined
    for (const { id, running } of this.#options.metadata.current.members()) {
      if (running && (first === undefined || id < first)) first = id
    }
    return first === this.#options.nodeId
  }

  /** The form that `list_connections pid` and `list_channels pid` show. */
  #processId(serial: number): string {
    return `<${this.#options.nodeName}.${this.#options.incarnation}.${serial}.0>`
  }

  #publish(routingKey: string, headers: PlainTable): void {
    for (const vhost of this.#vhosts) {
      const content = this.#encodeWithinLimit(routingKey, headers)
      const isAdmitted = this.#publisher.admit(vhost, content.length, this.#vhosts.length)
      if (isAdmitted) this.#publisher.publish({ vhost, routingKey, content })
    }
  }

  /** A deleted exchange or queue may have had any number of bindings, so each event is encoded only in its turn. */
  #publishUnbound(bindings: readonly BindingRecord[], initiator: PlainTable): void {
    const encode = (number: number) => {
      const [routingKey, headers] = bindingDeleted(bindings[number] as BindingRecord) // number < count.
      return { routingKey, content: this.#encodeWithinLimit(routingKey, { ...headers, ...initiator }) }
    }

    for (const vhost of this.#vhosts) {
      const count = this.#publisher.admitSome(vhost, bindings.length, BINDING_RECORD_BYTES, this.#vhosts.length)
      if (count > 0) this.#publisher.publishSeries({ vhost, count, bytes: count * BINDING_RECORD_BYTES, encode })
    }
  }

  /** A client must not be able to disconnect the consumers of events with oversized arguments or properties. */
  #encodeWithinLimit(routingKey: string, headers: PlainTable): Buffer {
    const content = this.#encode(routingKey, headers)
    return content.length > EVENT_BYTES_MAX ? this.#encode(routingKey, withoutLargeValues(headers)) : content
  }

  #encode(routingKey: string, headers: PlainTable): Buffer {
    const nowMs = Math.floor(this.#options.clock.wallMs())
    const fields = { timestamp_in_ms: nowMs, ...headers }
    const properties = {
      deliveryMode: PERSISTENT,
      timestamp: Math.floor(nowMs / 1000),
      headers: plainToTable(this.#options.usesAnnotations ? asAnnotations(fields) : fields),
    }
    const writer = new ByteWriter(EVENT_BYTES_MAX / 4)
    encodeContent({ exchange: EVENT_EXCHANGE, routingKey, properties, body: NO_BODY }, writer)
    return writer.buffer.subarray(0, writer.length)
  }
}

/** An AMQP 1.0 consumer receives the headers that begin with `x-` as message annotations. */
function asAnnotations(fields: PlainTable): PlainTable {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => [`x-opt-${name.replaceAll('_', '-')}`, value]),
  )
}

/** Keeps names and scalars; drops tables, lists and long texts. */
function withoutLargeValues(headers: PlainTable): PlainTable {
  const isSmall = (value: PlainTable[string]): boolean =>
    typeof value === 'string' ? Buffer.byteLength(value) <= NAME_BYTES_MAX : typeof value !== 'object'
  return Object.fromEntries(Object.entries(headers).filter(([, value]) => isSmall(value)))
}
