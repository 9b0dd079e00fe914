/** The interfaces between `QueueDirectory` and `streams/`, which shares its lanes, metadata events and timer. */
import type { MetadataAccess } from '@warren/cluster'
import { assert, type Clock, type Log, type NodeId, type Random, type Refusals, type Timers } from '@warren/kernel'
import type { MetadataEvent } from '@warren/model'
import type { Account } from '@warren/resources'
import type { StandbySyncRate } from '../../standby/sync-rate.ts'
import type { Streams } from '../../stream-operations.ts'
import type { Turn } from '../../turn.ts'
import type { LengthLimiter } from '../leader/admission.ts'
import type { MirrorLane } from '../mirror/mirrored-queue.ts'
import type { SlowPeers } from '../mirror/slow-peers/slow-peers.ts'
import type { StreamRecords } from '../remote/peers/peer-connection.ts'
import type { MessageDispatcher } from './message-dispatcher.ts'
import type { OwnLeadership } from './roles/own-leadership.ts'

export interface StreamPluginHost {
  readonly nodeId: NodeId
  readonly incarnation: number
  readonly metadata: MetadataAccess
  readonly leadership: OwnLeadership
  readonly dispatcher: Pick<MessageDispatcher, 'refusesConfirms' | 'confirmRefusalCause'>
  readonly waiting: Pick<MessageDispatcher['waiting'], 'keep'>
  readonly refusals: Refusals
  readonly lengthLimits: LengthLimiter
  readonly account: Account
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly slowPeers: SlowPeers
  readonly standbySyncRate: StandbySyncRate
  /** Whether this node itself has a disk alarm, and so must not take copies from the other site. */
  hasStandbyDiskAlarm(): boolean
  /** Undefined while the lane is closed. */
  openLane(node: NodeId): MirrorLane | undefined
}

export interface StreamPlugin extends Streams, StreamRecords {
  /** Brings all streams in line with the metadata, at startup and after a restore. */
  reconcile(): void
  onEvents(events: readonly MetadataEvent[]): void
  /** Called once a second. `stalledMs` is as in `MirrorRegistry.tick`. */
  tick(stalledMs: number): void
  close(): void
}

function absent(): never {
  assert(false, 'a node that uses streams has a stream store')
}

async function* readNothing(): AsyncGenerator<number, boolean> {
  yield 0
  return true
}

const NOTHING_BEHIND = { gaps: 0, behindCount: 0, pendingBytes: 0 }

export const NO_STREAMS: StreamPlugin = {
  crc32: absent,
  standby: {
    writeCount: 0,
    mark: (_mark, done) => done({ ...NOTHING_BEHIND, isClean: true }),
    reportNow: () => ({ ...NOTHING_BEHIND, isClean: false }),
    watchRelease: () => () => false,
  },
  verification: () => ({ pass: readNothing }),
  restore: async () => {},
  get: absent,
  onDeleted: () => () => {},
  sizes: () => [],
  damage: () => [],
  futureStreams: () => [],
  ledMessageCount: () => 0,
  awaitsAnswers: () => false,
  laneChanged() {},
  writable() {},
  record: () => 'taken',
  reconcile() {},
  onEvents() {},
  tick() {},
  close() {},
}
