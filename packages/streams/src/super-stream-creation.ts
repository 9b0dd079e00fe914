/**
 * Creates a super stream, or adds partitions to one, for every entry point. It continues if the client disconnects.
 *
 * SUPER-1 Only a stream that the creation itself has declared becomes a partition. Deleting the super stream would
 *   otherwise destroy somebody else's stream.
 * SUPER-2 A creation that fails deletes the exchange and the streams that it has declared.
 * SUPER-3 The exchange comes first, so only one of several concurrent creations proceeds. The others wait for its result.
 * SUPER-4 Repeating a creation that a node failure has interrupted completes it.
 */
import type { ProposeOutcome } from '@warren/cluster'
import { bool, type FieldTable, plainToTable, tableLookup } from '@warren/codec'
import {
  type ExchangeName,
  fail,
  type NodeId,
  ok,
  type QueueName,
  type Result,
  type RoutingKey,
  type Timers,
  type UserName,
  type VhostName,
} from '@warren/kernel'
import {
  type Command,
  historyPointOf,
  type Metadata,
  PARTITION_ORDER_ARGUMENT,
  PARTITIONS_AFTER_ARGUMENT,
  PARTITIONS_BEFORE_ARGUMENT,
  type QueueRecord,
  SUPER_STREAM_ARGUMENT,
} from '@warren/model'

/** The default of `stream.max_super_stream_partitions` in the RabbitMQ releases that have it. */
export const SUPER_STREAM_PARTITIONS_MAX = 1_000
/** A creation takes three commits. An exchange that has no partitions after this time is not being created. */
const CONCURRENT_WAIT_MS = 3_000
const CONCURRENT_POLL_MS = 50

export interface SuperStreamHost {
  readonly nodeId: NodeId
  readonly timers: Pick<Timers, 'after'>
  metadata(): Metadata
  propose(command: Command): Promise<ProposeOutcome>
}

/** The model validates the names. The caller has checked the permissions. */
export interface NewPartitions {
  readonly vhost: VhostName
  readonly exchange: ExchangeName
  readonly partitions: readonly { readonly name: QueueName; readonly bindingKey: string }[]
  readonly streamArguments: FieldTable
  readonly user: UserName | undefined
}

export type SuperStreamError =
  | { readonly kind: 'nameTaken'; readonly entity: 'exchange' | 'queue'; readonly name: string }
  | Extract<ProposeOutcome, { readonly ok: false }>['error']

type Outcome = Result<void, SuperStreamError>

export async function createSuperStream(host: SuperStreamHost, spec: NewPartitions): Promise<Outcome> {
  const { vhost, exchange: name, user } = spec
  const taken = fail({ kind: 'nameTaken', entity: 'exchange', name } as const)
  await awaitConcurrentCreation(host, spec)
  const metadata = host.metadata()
  const streams = declarationsOf(host, spec, [])
  if (metadata.exchange(vhost, name) !== undefined) {
    const missing = undeclaredOfInterrupted(metadata, spec, streams)
    return missing === undefined ? taken : declareAndBind(host, spec, missing, [])
  }
  const checked = checkNew(metadata, streams)
  if (!checked.ok) return checked
  const exchange = await host.propose({
    kind: 'declareExchange',
    vhost,
    name,
    type: 'direct',
    durable: true,
    autoDelete: false,
    internal: false,
    arguments: [{ name: SUPER_STREAM_ARGUMENT, value: bool(true) }],
    ...(user === undefined ? {} : { user }),
  })
  if (!exchange.ok) return exchange
  if (!exchange.value.changed) return awaitConcurrentCreation(host, spec).then(() => taken)
  return declareAndBind(host, spec, streams, [{ kind: 'deleteExchange', vhost, name, ifUnused: true }])
}

/** After a failure, `lastUndo` follows the deletions of the new streams. */
async function declareAndBind(
  host: SuperStreamHost,
  spec: NewPartitions,
  streams: readonly Declaration[],
  lastUndo: readonly Command[],
): Promise<Outcome> {
  const undo: Command[] = []
  const declared = await declareNew(host, streams, undo)
  // The bindings are proposed together, so that clients hardly ever see only some of the partitions.
  const bound = declared.ok ? await Promise.all(bindingsOf(spec, 0).map(host.propose)) : [declared]
  const failure = bound.find((outcome) => !outcome.ok)
  if (failure === undefined) return ok(undefined)
  // A binding that has timed out may still commit, and other clients then publish to its stream.
  if (declared.ok && failure.error.kind === 'unavailable') return failure
  await Promise.all([...undo, ...lastUndo].map(host.propose))
  return failure
}

/**
 * SUPER-4. The streams that an interrupted creation has yet to declare, or undefined if the exchange is not from one. A
 * creation proposes its streams together, after its exchange and before its bindings, so their uids are consecutive.
 */
function undeclaredOfInterrupted(
  metadata: Metadata,
  { vhost, exchange }: NewPartitions,
  streams: readonly Declaration[],
): readonly Declaration[] | undefined {
  const bound = metadata.router.partitionsOf(vhost, exchange)
  const exchangeIndex = metadata.exchange(vhost, exchange)?.declaredAt
  if (bound === undefined || exchangeIndex === undefined || bound.length >= streams.length) return undefined
  const missing = streams.filter(({ name }) => metadata.queue(vhost, name) === undefined)
  if (bound.length > 0 && missing.length > 0) return undefined
  let previousIndex: number | undefined
  for (const [index, command] of streams.slice(0, streams.length - missing.length).entries()) {
    const record = metadata.queue(vhost, command.name)
    if (record === undefined || metadata.evaluate(command)?.ok === false) return undefined
    const declaredAt = historyPointOf(metadata, record.uid).index
    const isNext = previousIndex === undefined ? declaredAt > exchangeIndex : declaredAt === previousIndex + 1
    const isOwn = index < bound.length ? bound[index]?.name === record.name : metadata.bindingsTo(record).length === 0
    if (!isNext || !isOwn) return undefined
    previousIndex = declaredAt
  }
  return missing
}

/**
 * `isResumed`: an earlier attempt has declared all the new streams and bound some. Bound streams are never deleted here,
 * because the last binding may have succeeded, and messages with it.
 */
export async function addSuperStreamPartitions(
  host: SuperStreamHost,
  spec: NewPartitions,
  existing: readonly QueueRecord[],
  isResumed: boolean,
): Promise<Outcome> {
  const metadata = host.metadata()
  const streams = declarationsOf(host, spec, existing).filter(
    ({ vhost, name }) => !isResumed || metadata.queue(vhost, name) === undefined,
  )
  const undo: Command[] = []
  const checked = checkNew(metadata, streams)
  const declared = checked.ok ? await declareNew(host, streams, undo) : checked
  if (!declared.ok) return Promise.all(undo.map(host.propose)).then(() => declared)
  // The last binding makes all of them count, so they are proposed in order.
  for (const binding of bindingsOf(spec, existing.length)) {
    const bound = await host.propose(binding)
    if (!bound.ok) return bound
  }
  return ok(undefined)
}

type Declaration = Extract<Command, { readonly kind: 'declareQueue' }>

/** Finds most failures before anything has changed. */
function checkNew(metadata: Metadata, streams: readonly Declaration[]): Outcome {
  for (const command of streams) {
    const { vhost, name } = command
    if (metadata.queue(vhost, name) !== undefined) return fail({ kind: 'nameTaken', entity: 'queue', name })
    const outcome = metadata.evaluate(command)
    if (outcome?.ok === false) return outcome
  }
  return ok(undefined)
}

/** SUPER-1. Adds the deletion of each stream that it has created to `undo`. */
async function declareNew(host: SuperStreamHost, streams: readonly Declaration[], undo: Command[]): Promise<Outcome> {
  const declare = async (command: Declaration): Promise<Outcome> => {
    const { vhost, name } = command
    const outcome = await host.propose(command)
    if (!outcome.ok) return outcome
    const { value } = outcome
    if (value.kind !== 'queueDeclared' || !value.changed) return fail({ kind: 'nameTaken', entity: 'queue', name })
    undo.push({ kind: 'deleteQueue', vhost, name, uid: value.queue.uid, force: false })
    return ok(undefined)
  }
  return (await Promise.all(streams.map(declare))).find((outcome) => !outcome.ok) ?? ok(undefined)
}

/** SUPER-3. Clients take "already exists" for success, and ask for the partitions next. */
async function awaitConcurrentCreation(host: SuperStreamHost, spec: NewPartitions): Promise<void> {
  const isBeingCreated = (): boolean =>
    spec.partitions.length > 0 && host.metadata().router.partitionsOf(spec.vhost, spec.exchange)?.length === 0
  for (let waitedMs = 0; waitedMs < CONCURRENT_WAIT_MS && isBeingCreated(); waitedMs += CONCURRENT_POLL_MS) {
    await new Promise<void>((resolve) => host.timers.after(CONCURRENT_POLL_MS, resolve))
  }
}

function bindingsOf({ vhost, exchange, partitions }: NewPartitions, before: number): readonly Command[] {
  const after = before + partitions.length
  const addition = before === 0 ? {} : { [PARTITIONS_BEFORE_ARGUMENT]: before, [PARTITIONS_AFTER_ARGUMENT]: after }
  return partitions.map(({ name, bindingKey }, index) => ({
    kind: 'bind',
    vhost,
    source: exchange,
    destination: { kind: 'queue', name },
    routingKey: bindingKey as RoutingKey, // The model validates it.
    arguments: [
      { name: PARTITION_ORDER_ARGUMENT, value: { type: 'long', value: before + index } },
      ...plainToTable(addition),
    ],
  }))
}

function declarationsOf(
  host: SuperStreamHost,
  { vhost, partitions, streamArguments, user }: NewPartitions,
  existing: readonly QueueRecord[],
): readonly Declaration[] {
  const metadata = host.metadata()
  const locator = tableLookup(streamArguments, 'x-queue-leader-locator')
  const isLocal = locator?.type === 'longstr' && locator.value === 'client-local'
  const leaders = isLocal ? [] : spreadLeaders(metadata, existing, partitions.length)
  return partitions.map(({ name }, index) => ({
    kind: 'declareQueue',
    vhost,
    name,
    durable: true,
    autoDelete: false,
    exclusive: false,
    serverNamed: false,
    arguments: streamArguments,
    leader: leaders[index] ?? host.nodeId,
    mirrors: [],
    ...(user === undefined ? {} : { user }),
  }))
}

/** Each goes to the node that leads the fewest partitions of this super stream, and among those the fewest streams. */
function spreadLeaders(metadata: Metadata, existing: readonly QueueRecord[], count: number): readonly NodeId[] {
  const streams = [...metadata.streams()]
  const ledBy = (records: readonly QueueRecord[], id: NodeId): number =>
    records.filter(({ leader }) => leader === id).length
  const nodes = [...metadata.members()]
    .filter(({ running, isDraining }) => running && !isDraining)
    .map(({ id }) => ({ id, partitions: ledBy(existing, id), streams: ledBy(streams, id) }))
  return Array.from({ length: count }).flatMap(() => {
    const [chosen] = nodes.sort((one, other) => one.partitions - other.partitions || one.streams - other.streams)
    if (chosen === undefined) return []
    chosen.partitions += 1
    return [chosen.id]
  })
}
