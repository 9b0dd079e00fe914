/**
 * Creates, deletes and queries super streams. A super stream is a direct exchange and the streams that are bound to it in
 * order. Each step is an ordinary request, so a client that repeats an interrupted creation or deletion completes it.
 */
import { bool, EMPTY_TABLE, type FieldTable, longstr, tableLookup } from '@warren/codec'
import type { ExchangeName, QueueName } from '@warren/kernel'
import {
  isReservedName,
  isStream,
  PARTITION_ORDER_ARGUMENT,
  type QueueRecord,
  SUPER_STREAM_ARGUMENT,
} from '@warren/model'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { changeBinding, declareExchange, deleteExchange } from '../topology/exchanges.ts'
import { declareQueue, deleteQueue } from '../topology/queues.ts'

/** RabbitMQ's default `stream.max_super_stream_partitions`. */
const PARTITIONS_MAX = 1_000
const NAME_BYTES_MAX = 255
const LOCATOR = 'x-queue-leader-locator'

export const STREAM_FLAGS = { durable: true, exclusive: false, autoDelete: false, noWait: true } as const

export interface SuperStreamSpec {
  readonly name: string
  readonly partitions: readonly string[]
  readonly bindingKeys: readonly string[]
  /** The arguments of each partition. */
  readonly arguments: FieldTable
}

type Step = (done: () => void) => void

export function createSuperStream(scope: ChannelScope, spec: SuperStreamSpec, done: (isNew: boolean) => void): void {
  const { name, partitions, bindingKeys } = spec
  // Each step checks its own permissions too, but a refused request must leave nothing behind.
  scope.host.grants.authorizeAll([
    ...(['configure', 'read'] as const).map((access) => ({ access, kind: 'exchange', name }) as const),
    ...partitions.flatMap((queue) =>
      (['configure', 'write'] as const).map((access) => ({ access, kind: 'queue', name: queue }) as const),
    ),
  ])
  const problem = problemOf(scope, spec)
  if (problem !== undefined) throw new Refusal({ kind: 'invalidCommand', field: `super stream '${name}'`, problem })
  if (exists(scope, spec)) {
    done(false)
    return
  }
  const locator =
    tableLookup(spec.arguments, LOCATOR) === undefined ? [{ name: LOCATOR, value: longstr('balanced') }] : []
  const stream = { ...STREAM_FLAGS, arguments: [...spec.arguments, ...locator] }
  const marker = [{ name: SUPER_STREAM_ARGUMENT, value: bool(true) }]
  const exchange = {
    exchange: name,
    type: 'direct',
    durable: true,
    autoDelete: false,
    internal: false,
    arguments: marker,
  }
  const bind = (partition: string, index: number): Step => {
    const destination = { kind: 'queue', name: partition } as const
    const order: FieldTable = [{ name: PARTITION_ORDER_ARGUMENT, value: { type: 'long', value: index } }]
    const binding = { source: name, destination, routingKey: bindingKeys[index] ?? '', arguments: order }
    return (next) => changeBinding(scope, 'bind', binding, next)
  }
  const steps: Step[] = [
    ...partitions.map(
      (queue): Step =>
        (next) =>
          declareQueue(scope, { ...stream, queue }, next),
    ),
    (next) => declareExchange(scope, exchange, next),
    ...partitions.map(bind),
  ]
  runSteps(scope, steps, () => done(true))
}

export function deleteSuperStream(scope: ChannelScope, name: string, done: () => void): void {
  const { grants } = scope.host
  grants.authorize('configure', 'exchange', name)
  const partitions = partitionNames(scope, name)
  grants.authorizeAll(partitions.map((queue) => ({ access: 'configure', kind: 'queue', name: queue })))
  const steps: Step[] = [
    ...partitions.map(
      (queue): Step =>
        (next) =>
          deleteQueue(scope, { queue, ifUnused: false, ifEmpty: false }, next),
    ),
    (next) => deleteExchange(scope, { exchange: name, ifUnused: false }, next),
  ]
  runSteps(scope, steps, done)
}

/** The user needs some permission on the exchange or on one of its partitions. */
export function visiblePartitions(scope: ChannelScope, name: string): readonly string[] {
  const partitions = partitionNames(scope, name)
  if (!mayUse(scope, 'exchange', name) && !partitions.some((partition) => mayUse(scope, 'queue', partition)))
    scope.host.grants.authorize('read', 'exchange', name)
  return partitions
}

export function routeInSuperStream(scope: ChannelScope, routingKey: string, name: string): readonly string[] {
  visiblePartitions(scope, name)
  const targets: QueueRecord[] = []
  const { router } = scope.broker.metadata.metadata
  router.route(scope.host.vhost, name as ExchangeName, routingKey, () => EMPTY_TABLE, targets) // Only looked up.
  return targets.filter(isStream).map((target) => target.name)
}

/** Whether the user has any of the three permissions. */
export function mayUse({ host }: ChannelScope, kind: 'queue' | 'exchange', name: string): boolean {
  return (['read', 'write', 'configure'] as const).some((access) => host.grants.has({ access, kind, name }))
}

export function partitionNames({ broker, host: { vhost } }: ChannelScope, name: string): readonly string[] {
  const partitions = broker.metadata.metadata.router.partitionsOf(vhost, name as ExchangeName) // Only looked up.
  if (partitions === undefined) throw new Refusal({ kind: 'notFound', entity: 'exchange', name, vhost })
  return partitions.map((partition) => partition.name)
}

/** Finds what would make a later step fail, so that a refused request leaves nothing behind. */
function problemOf(scope: ChannelScope, { name, partitions, bindingKeys }: SuperStreamSpec): string | undefined {
  const isInvalid = (text: string): boolean => text === '' || isReservedName(text) || /[\r\n]/.test(text)
  const isTooLong = (text: string): boolean => Buffer.byteLength(text) > NAME_BYTES_MAX
  if (partitions.length === 0 || partitions.length > PARTITIONS_MAX) return `needs 1 to ${PARTITIONS_MAX} partitions`
  if (partitions.length !== bindingKeys.length) return 'needs one binding key for each partition'
  if (new Set(partitions).size < partitions.length) return 'names a partition twice'
  if ([name, ...partitions].some(isInvalid)) return 'has an empty or reserved name'
  if ([name, ...partitions, ...bindingKeys].some(isTooLong)) return `has a name or key above ${NAME_BYTES_MAX} bytes`
  const queue = partitions
    .map((partition) => queueNamed(scope, partition))
    .find((record) => record && !isStream(record))
  return queue && `cannot use the queue '${queue.name}' as a partition`
}

/** False also after an interrupted creation, which has declared all streams but bound only the first ones. */
function exists(scope: ChannelScope, { name, partitions }: SuperStreamSpec): boolean {
  const { metadata } = scope.broker.metadata
  if (metadata.exchange(scope.host.vhost, name as ExchangeName) === undefined) return false // Only looked up.
  const bound = metadata.router.partitionsOf(scope.host.vhost, name as ExchangeName) ?? []
  const isBeginning = bound.length < partitions.length && bound.every((one, index) => one.name === partitions[index])
  return !isBeginning || partitions.some((partition) => queueNamed(scope, partition) === undefined)
}

export function queueNamed({ broker, host }: ChannelScope, name: string): QueueRecord | undefined {
  return broker.metadata.metadata.queue(host.vhost, name as QueueName) // Only looked up.
}

function runSteps(scope: ChannelScope, steps: readonly Step[], done: () => void, index = 0): void {
  const step = steps[index]
  if (step === undefined) done()
  else scope.request(() => step(() => runSteps(scope, steps, done, index + 1)))
}
