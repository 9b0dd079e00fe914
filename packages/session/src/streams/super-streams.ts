/** Creates, deletes and queries super streams. As in RabbitMQ, any exchange with the streams bound to it counts as one. */

import { EMPTY_TABLE, type FieldTable, longstr, tableLookup } from '@warren/codec'
import type { ExchangeName, QueueName } from '@warren/kernel'
import { entityText, isReservedName, isStream, NAME_BYTES_MAX, type QueueRecord, stripLineBreaks } from '@warren/model'
import { createSuperStream as proposeSuperStream, SUPER_STREAM_PARTITIONS_MAX } from '@warren/streams'
import { Refusal } from '../node/session-error.ts'
import type { ChannelScope } from '../requests/channel-scope.ts'
import { deleteExchange } from '../topology/exchanges.ts'
import { deleteQueue } from '../topology/queues.ts'

const LOCATOR = 'x-queue-leader-locator'

export interface SuperStreamSpec {
  readonly name: string
  readonly partitions: readonly string[]
  readonly bindingKeys: readonly string[]
  /** The arguments of each partition. */
  readonly arguments: FieldTable
}

type Step = (done: () => void) => void

export function createSuperStream(scope: ChannelScope, spec: SuperStreamSpec, done: (isNew: boolean) => void): void {
  const { broker, host } = scope
  const { vhost, user } = host
  // The model validates the names.
  const name = stripLineBreaks(spec.name) as ExchangeName
  const partitions = spec.partitions.map((partition) => stripLineBreaks(partition) as QueueName)
  host.grants.authorizeAll([
    ...(['configure', 'read'] as const).map((access) => ({ access, kind: 'exchange', name }) as const),
    ...partitions.flatMap((queue) =>
      (['configure', 'write'] as const).map((access) => ({ access, kind: 'queue', name: queue }) as const),
    ),
  ])
  const problem = problemOf({ ...spec, name, partitions }, broker.config.superStreamPartitionsMax)
  if (problem !== undefined) throw new Refusal({ kind: 'invalidCommand', field: `super stream '${name}'`, problem })
  const locator =
    tableLookup(spec.arguments, LOCATOR) === undefined ? [{ name: LOCATOR, value: longstr('balanced') }] : []
  scope.begin()
  void proposeSuperStream(
    {
      nodeId: broker.nodeId,
      timers: broker.timers,
      metadata: () => broker.metadata.current,
      propose: (command) => new Promise((resolve) => broker.metadata.propose(command, resolve, { actor: host.actor })),
    },
    {
      vhost,
      exchange: name,
      partitions: partitions.map((partition, index) => ({
        name: partition,
        bindingKey: spec.bindingKeys[index] ?? '',
      })),
      streamArguments: [...spec.arguments, ...locator],
      user,
    },
  ).then((outcome) => {
    if (outcome.ok) broker.counters.queuesDeclared += partitions.length
    scope.finish(() => {
      if (outcome.ok) return done(true)
      const { error } = outcome
      const subject = entityText({ entity: 'exchange', name, vhost })
      if (error.kind === 'nameTaken') return scope.whenVisible(subject, () => done(false))
      throw new Refusal(error.kind === 'unavailable' ? { kind: 'timedOut', subject, reason: error.text } : error)
    })
  })
}

/** The exchange goes last, so that repeating an interrupted deletion completes it. */
export function deleteSuperStream(scope: ChannelScope, name: string, done: () => void): void {
  const { grants } = scope.host
  grants.authorize('configure', 'exchange', name)
  if (name === '' || isReservedName(name)) throw new Refusal({ kind: 'systemExchange', name, vhost: scope.host.vhost })
  const partitions = [...new Set(partitionNames(scope, name))]
  const { router } = scope.broker.metadata.current
  // The name is only looked up. RabbitMQ would delete every stream that is bound to an ordinary exchange.
  if (partitions.length > 0 && router.partitionsOf(scope.host.vhost, name as ExchangeName) === undefined)
    throw new Refusal({ kind: 'invalidCommand', field: `exchange '${name}'`, problem: 'is not a super stream' })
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
  const { router } = scope.broker.metadata.current
  router.route(scope.host.vhost, name as ExchangeName, routingKey, () => EMPTY_TABLE, targets) // Only looked up.
  return targets.filter(isStream).map((target) => target.name)
}

/** Whether the user has any of the three permissions. */
function mayUse({ host }: ChannelScope, kind: 'queue' | 'exchange', name: string): boolean {
  return (['read', 'write', 'configure'] as const).some((access) => host.grants.has({ access, kind, name }))
}

function partitionNames({ broker, host: { vhost } }: ChannelScope, name: string): readonly string[] {
  const partitions = broker.metadata.current.router.boundStreams(vhost, name as ExchangeName) // Only looked up.
  if (partitions === undefined) throw new Refusal({ kind: 'notFound', entity: 'exchange', name, vhost })
  return partitions
}

function problemOf(
  { name, partitions, bindingKeys }: SuperStreamSpec,
  max = SUPER_STREAM_PARTITIONS_MAX,
): string | undefined {
  const isTooLong = (text: string): boolean => Buffer.byteLength(text) > NAME_BYTES_MAX
  if (partitions.length > max) return `has more than ${max} partitions`
  if (partitions.length !== bindingKeys.length) return 'needs one binding key for each partition'
  if (new Set(partitions).size < partitions.length) return 'names a partition twice'
  if ([name, ...partitions].some((text) => text === '' || isReservedName(text))) return 'has an empty or reserved name'
  if ([name, ...partitions, ...bindingKeys].some(isTooLong)) return `has a name or key above ${NAME_BYTES_MAX} bytes`
  return undefined
}

export function queueNamed({ broker, host }: ChannelScope, name: string): QueueRecord | undefined {
  return broker.metadata.current.queue(host.vhost, name as QueueName) // Only looked up.
}

function runSteps(scope: ChannelScope, steps: readonly Step[], done: () => void, index = 0): void {
  const step = steps[index]
  if (step === undefined) done()
  else scope.request(() => step(() => runSteps(scope, steps, done, index + 1)))
}
