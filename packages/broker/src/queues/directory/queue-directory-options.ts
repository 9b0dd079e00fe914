/** The dependencies and settings of a node's queues. */

import type { DataLanes, MetadataAccess } from '@warren/cluster'
import type { Clock, Log, NodeId, QueueUid, Random, Refusals, Timers } from '@warren/kernel'
import type { Account, LimitTable } from '@warren/resources'
import type { MessageLog, RecoveredQueues } from '@warren/storage'
import type { Tracer } from '../../tracing/tracer.ts'
import type { Turn } from '../../turn.ts'
import type { TransactionAdmission } from '../leader/admission.ts'
import type { WatchEndings } from '../leader/pump/machine-host.ts'
import type { CommitService } from '../remote/peers/server/peer-server.ts'
import type { WaitingFolder } from '../remote/waiting/waiting-folder.ts'
import type { StreamPlugin, StreamPluginHost } from './stream-plugin.ts'

export interface QueueDirectoryOptions {
  readonly nodeId: NodeId
  /** The incarnation of this process. If absent, it is taken to be announced already. */
  readonly incarnation?: number
  readonly metadata: MetadataAccess
  /** If absent, the directory creates a table of its own. */
  readonly limits?: LimitTable
  /** For the memory that outlives a connection. */
  readonly account: Account
  readonly lanes: DataLanes
  readonly messageLog: MessageLog
  /** The messages that `MessageLog.open` recovered. */
  readonly recovered: RecoveredQueues
  /** If absent, publishes wait for their queues only in memory. */
  readonly waitingFolder?: WaitingFolder | undefined
  readonly turn: Turn
  readonly clock: Clock
  readonly timers: Timers
  readonly random: Random
  readonly log: Log
  readonly refusals: Refusals
  /** Publishers wait while the message log has more unsynced bytes than this. */
  readonly unsyncedBytesMax: number
  /** An idle queue falls asleep within this time. With Infinity, no queue is ever dormant. */
  readonly dormantAfterMs: number
  /** The limit for the unroutable messages that this node retains by default. With 0 it drops them. */
  readonly unroutableBytesMax: number
  /** The limit for the missing messages that this node sends to each standby member. If absent, there is none. */
  readonly standbySyncBytesPerSecond?: number
  /** The rate limit for synchronising one mirror of a classic queue. If absent, there is none. */
  readonly mirrorSyncBytesPerSecond?: number | undefined
  readonly watchEndings?: WatchEndings
  /** The 32-bit ids of consumers and requests on each peer begin after this one. The simulator makes them wrap around. */
  readonly lastPeerId?: number | undefined
  /** If absent, no queue is traced. */
  readonly tracer?: Tracer | undefined
  /** If absent, the queues of transactional exchanges refuse every publish. */
  readonly transactions?: { transactionAdmissionOf(uid: QueueUid): TransactionAdmission | undefined; tick(): void }
  /** It may be absent only where no client commits a transaction. */
  readonly commits?: CommitService
  /** Creates the node's streams. It may be absent only where no stream is ever used. */
  readonly createStreams?: ((host: StreamPluginHost) => StreamPlugin) | undefined
}
