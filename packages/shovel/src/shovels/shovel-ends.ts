/** Opens the source and the destination of a shovel, each in its protocol. */
import { STORED_CONTENT } from '@warren/amqp10'
import { type MapEntry, symbolValue } from '@warren/amqp10-codec'
import { plainToTable } from '@warren/codec'
import { Amqp10Destination } from '../amqp10/amqp10-destination.ts'
import { addressOf } from '../amqp10/amqp10-publisher.ts'
import { Amqp10Source } from '../amqp10/amqp10-source.ts'
import { InspectingSource } from '../amqp10/inspecting-source.ts'
import type { Rotation } from '../amqp10/rotation.ts'
import { type BacklogProblem, type BacklogWish, bindBacklog, declareBacklog } from '../backlog/backlog-queue.ts'
import { type Backlog, isTopicAddress } from '../backlog/shovel-backlog.ts'
import type { Destination, Source } from '../carrying/ends.ts'
import type { Tally } from '../carrying/tally.ts'
import {
  askForConfirms,
  type Consumers,
  consumersOf,
  declareAll,
  ensureQueue,
  findQueue,
  isExchange,
} from '../client/channel-calls.ts'
import { type ClientConnection, Refused } from '../client/client-connection.ts'
import type { RunConnections } from '../client/run-connections.ts'
import type { JsonObject } from '../parameters/field-rules.ts'
import type { ShovelSettings } from '../parameters/shovel-parameter.ts'

interface OpenEnd {
  /** The address without credentials. */
  readonly uri: string
  /** Undefined for an end with the protocol `amqp10`. */
  readonly basic: ClientConnection | undefined
}

export interface OpenSource extends OpenEnd {
  readonly source: Source
  readonly consumers: Consumers
  readonly queue: string
  /** Undefined if the protocol does not report the length of the queue. */
  readonly ready: number | undefined
  readonly backlogProblem?: BacklogProblem | undefined
}

/** A backlog that a run has to open. */
export type WantedBacklog = Backlog & Pick<BacklogWish, 'mayReplicate'>

export interface OpenDestination extends OpenEnd {
  readonly destination: Destination
  close(): void
}

/** With `rotation`, a shovel that has `keepsProtocol` inspects the messages of a remote source. */
export async function openSource(
  connections: RunConnections,
  settings: ShovelSettings,
  rotation: Rotation | undefined,
  backlog?: WantedBacklog,
): Promise<OpenSource> {
  const { source: from, ackMode, keepsProtocol } = settings
  const { origin } = from
  const wish = backlog && { ...backlog, arguments: from.backlogArguments ?? {} }
  if (origin.kind === 'address') return openAddress(connections, settings, origin.address, wish)

  const basic = await connections.connect(from.addresses)
  const lastDeclared = await declareAll(basic, settings.static?.sourceDeclarations)
  const opened =
    origin.kind === 'queue'
      ? {
          queue: origin.queue || lastDeclared,
          ready: await openQueue(basic, { ...origin, queue: origin.queue || lastDeclared }),
        }
      : await openExchange(basic, origin, wish)
  const { queue } = opened
  const end = { uri: basic.address.uri, basic, ...opened }
  const isLocal = basic.address.host === undefined
  if (keepsProtocol === undefined || (!isLocal && rotation === undefined)) {
    const table = settings.static?.consumerArguments ?? plainToTable(from.consumerArguments)
    return { ...end, source: basic, consumers: consumersOf(basic, { queue, ackMode, arguments: table }) }
  }
  const connection = await connections.connectAmqp10(from.addresses)
  const address = addressOf('', queue)
  const priority = Number(from.consumerArguments['x-priority'] ?? 0)
  const properties: MapEntry[] = [[symbolValue('rabbitmq:priority'), { type: 'int', value: priority }]]
  if (isLocal) properties.push([symbolValue(STORED_CONTENT), { type: 'boolean', value: true }])
  const source =
    isLocal || rotation === undefined
      ? new Amqp10Source(connection, { address, properties }, true)
      : new InspectingSource(connection, basic, {
          address,
          properties,
          queue,
          deliveryLimit: keepsProtocol.deliveryLimit,
          rotation,
        })
  return { ...end, source, consumers: source }
}

async function openAddress(
  connections: RunConnections,
  { source: { addresses }, ackMode }: ShovelSettings,
  address: string,
  backlog: (Backlog & BacklogWish) | undefined,
): Promise<OpenSource> {
  let backlogProblem: BacklogProblem | undefined
  if (backlog?.localVhost !== undefined) {
    // A link cannot limit its subscription, but Warren uses a queue that exists under the subscription's name.
    const basic = await connections.connect(addresses)
    const { problem } = await declareBacklog(basic, backlog)
    backlogProblem = problem && { ...problem, isTemporary: false }
    connections.drop(basic)
  }
  const connection = await connections.connectAmqp10(addresses, 'end', backlog?.subscription?.containerId)
  const source = new Amqp10Source(connection, { address, isSettled: ackMode === 'no-ack' })
  if (backlog !== undefined && isTopicAddress(address)) await source.subscribe()
  const { uri } = connection.address
  return { uri, basic: undefined, source, consumers: source, queue: address, ready: undefined, backlogProblem }
}

async function openExchange(
  source: ClientConnection,
  binding: { readonly exchange: string; readonly routingKey: string },
  wish: BacklogWish | undefined,
): Promise<Pick<OpenSource, 'queue' | 'ready' | 'backlogProblem'>> {
  if (wish === undefined) return { queue: await declareBound(source, binding), ready: 0 }
  const { ready, problem } = await bindBacklog(source, wish, binding)
  const queue = problem?.isTemporary === true ? await declareBound(source, binding) : wish.queue
  return { queue, ready, backlogProblem: problem }
}

/**
 * For a run that ends before it consumes. A declaration does not renew the `x-expires` of RabbitMQ's quorum queues, but
 * a consumer does. Only in AMQP 1.0 can it have no credit, and so use up no delivery limit. Never rejects.
 */
export async function renewBacklog(
  connections: RunConnections,
  backlog: Backlog,
  { ready }: OpenSource,
): Promise<void> {
  if (backlog.localVhost !== undefined || !ready) return
  try {
    const connection = await connections.connectAmqp10(backlog.addresses, 'probe')
    await new Amqp10Source(connection, { address: addressOf('', backlog.queue) }).subscribe()
  } catch {
    // The source may lack AMQP 1.0. The run reports its own failure.
  }
}

export async function openDestination(
  connections: RunConnections,
  settings: ShovelSettings,
  tally: Tally,
): Promise<OpenDestination> {
  const { addresses, amqp10: target } = settings.destination
  const accepted = (count: number): void => {
    tally.confirmedOverAmqp10 += count
  }
  if (target !== undefined) {
    const connection = await connections.connectAmqp10(addresses)
    const destination = new Amqp10Destination({ connect: async () => connection, basic: undefined, accepted })
    await destination.attach(target.address)
    return { uri: connection.address.uri, basic: undefined, destination, close: () => connections.drop(connection) }
  }
  const basic = await connections.connect(addresses)
  await prepareTarget(basic, settings)
  const opened: { close(): void }[] = [basic]
  const connect = async (): ReturnType<RunConnections['connectAmqp10']> => {
    const connection = await connections.connectAmqp10(addresses)
    opened.push(connection)
    return connection
  }
  return {
    uri: basic.address.uri,
    basic,
    destination: settings.keepsProtocol === undefined ? basic : new Amqp10Destination({ connect, basic, accepted }),
    close: () => {
      for (const connection of opened) connections.drop(connection)
    },
  }
}

/**
 * Checks the exchange first, because each failed publish to a missing one would requeue all unacked messages
 * (SHOVEL-4).
 */
async function prepareTarget(destination: ClientConnection, settings: ShovelSettings): Promise<void> {
  const { destination: to, reconnectMs, ackMode } = settings
  await declareAll(destination, settings.static?.destinationDeclarations)
  await askForConfirms(destination, ackMode)
  if (to.queue !== undefined) await openQueue(destination, { ...to, queue: to.queue, arguments: to.queueArguments })
  if (!to.exchange || reconnectMs === 0) return
  const isThere = await isExchange(destination, to.exchange).catch((error: unknown) => {
    if (error instanceof Refused) return true // A user who may not inspect the exchange may still publish to it.
    throw error
  })
  if (!isThere) throw new Error(`NOT_FOUND - no exchange '${to.exchange}' in vhost '${destination.address.vhost}'`)
}

/** Declares an exclusive queue that is bound to the exchange, and returns its name. */
async function declareBound(
  source: ClientConnection,
  { exchange, routingKey }: { readonly exchange: string; readonly routingKey: string },
): Promise<string> {
  const flags = { passive: false, durable: false, exclusive: true, autoDelete: false, noWait: false }
  const declare = { kind: 'queue.declare', queue: '', ...flags, arguments: [] } as const
  const declared = await source.call(declare, 'queue.declare-ok')
  const queue = declared.kind === 'queue.declare-ok' ? declared.queue : ''
  await source.call({ kind: 'queue.bind', queue, exchange, routingKey, noWait: false, arguments: [] }, 'queue.bind-ok')
  return queue
}

/** Resolves to the number of ready messages. */
async function openQueue(
  connection: ClientConnection,
  wish: { readonly queue: string; readonly arguments: JsonObject; readonly isPredeclared: boolean },
): Promise<number> {
  if (wish.isPredeclared) return (await findQueue(connection, wish.queue)).ready
  return ensureQueue(connection, wish.queue, plainToTable(wish.arguments))
}
