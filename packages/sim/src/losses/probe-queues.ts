/** The queues of a loss probe. Most of them drop messages by a limit, and all are idle for long enough to be dormant. */
import { plainToTable } from '@warren/codec'
import { type NodeId, type PolicyName, present, type QueueName, type VhostName } from '@warren/kernel'
import type { Command } from '@warren/model'
import type { World } from '../world/world.ts'

export const LOSS_VHOST = 'losses' as VhostName
export const KEY_HEADER = 'key'
export const LENGTH_MAX = 10
export const BODY_BYTES = 40
/** Each message of a `sized` stream about fills a segment. */
export const LARGE_BODY_BYTES = 900
const SEGMENT_BYTES = 1_000
const STREAM_BYTES_MAX = 8_000
/** Retention by size keeps at least this many of the newest messages, however the segments are divided. */
export const RETAINED_MIN = 4

const QUEUE_KINDS = ['plain', 'limited', 'jobs'] as const
const STREAM_KINDS = ['sized', 'aged', 'compacted'] as const
export const KIND_COUNT = QUEUE_KINDS.length + STREAM_KINDS.length

/** Each side may fill a `limited` queue. A `jobs` queue has a limit too, but a worker keeps it short. */
type Kind = (typeof QUEUE_KINDS)[number] | (typeof STREAM_KINDS)[number]

export interface ProbeQueue {
  readonly name: QueueName
  readonly kind: Kind
  readonly type: 'classic' | 'mirrored' | 'quorum' | 'stream'
  /** The number of replicas of a quorum queue or stream. */
  readonly replicas: number
  /** Keys of a policy, so that the operator can remove them. */
  readonly limits: Readonly<Record<string, string | number>>
  /** The queue does not exist before the fork. Each side declares its own. */
  readonly isLate: boolean
}

const LIMITS: Readonly<Record<Kind, readonly ProbeQueue['limits'][]>> = {
  plain: [{}],
  limited: [
    { 'max-length': LENGTH_MAX },
    { 'max-length-bytes': LENGTH_MAX * BODY_BYTES },
    { 'max-length': LENGTH_MAX, overflow: 'reject-publish' },
  ],
  jobs: [{ 'max-length': LENGTH_MAX }, { 'max-length-bytes': LENGTH_MAX * BODY_BYTES }],
  sized: [{ 'max-length-bytes': STREAM_BYTES_MAX }],
  aged: [{ 'max-age': '12h' }, { 'max-age': '7D' }],
  compacted: [{}],
}

/** Draws `count` queues of different kinds. `suffix` distinguishes the probes of one run. */
export function drawProbeQueues(world: World, count: number, suffix: number): readonly ProbeQueue[] {
  const draw = <Choice>(choices: readonly Choice[]): Choice => present(world.pick(choices), 'there is a choice')
  const kinds: Kind[] = [...QUEUE_KINDS, ...STREAM_KINDS]
  while (kinds.length > count) kinds.splice(world.random.below(kinds.length), 1)

  return kinds.map((kind) => ({
    name: `${kind}${suffix}` as QueueName,
    kind,
    type: STREAM_KINDS.some((each) => each === kind) ? 'stream' : draw(['classic', 'mirrored', 'quorum'] as const),
    replicas: draw([1, 3, 3]),
    limits: draw(LIMITS[kind]),
    isLate: kind !== 'jobs' && world.chance(0.2),
  }))
}

export function expiresWithinDay({ limits }: ProbeQueue): boolean {
  return limits['max-age'] === '12h'
}

export function declarationOf({ name, kind, type, replicas }: ProbeQueue, leader: NodeId): Command {
  const quorum = { 'x-queue-type': type, 'x-quorum-initial-group-size': replicas, 'x-delivery-limit': -1 }
  const stream = {
    'x-queue-type': type,
    'x-initial-cluster-size': replicas,
    'x-stream-max-segment-size-bytes': SEGMENT_BYTES,
    ...(kind === 'compacted' ? { 'x-stream-compaction-key': KEY_HEADER } : {}),
  }
  const table = plainToTable({ classic: {}, mirrored: {}, quorum, stream }[type])
  const flags = { durable: true, autoDelete: false, exclusive: false, serverNamed: false }
  return { kind: 'declareQueue', vhost: LOSS_VHOST, name, ...flags, arguments: table, leader, mirrors: [] }
}

/** The command that gives the queue these limits, and its mirrors. */
export function policyOf(queue: ProbeQueue, limits: ProbeQueue['limits']): Command {
  const policy = { vhost: LOSS_VHOST, name: queue.name as string as PolicyName }
  const mirroring = queue.type === 'mirrored' ? { 'ha-mode': 'all', 'ha-sync-mode': 'automatic' } : {}
  const definition = JSON.stringify({ ...mirroring, ...limits })
  if (definition === '{}') return { kind: 'clearPolicy', ...policy }
  return { kind: 'setPolicy', ...policy, pattern: `^${queue.name}$`, applyTo: 'queues', priority: 0, definition }
}
