/** The health of a node's disk, CPU and links: what a node measures, what it sends, and what its operators see. */
import type { NodeId } from '@warren/kernel'

/** The disk's work since the previous sample. Delays exclude the time that a healthy disk needs for their bytes. */
export interface DiskSample {
  /** The delay of the oldest unfinished write, sync or read. Undefined if there is none. */
  readonly pendingMs: number | undefined
  /** The longest delay of those that have finished. Undefined if none has. */
  readonly finishedMs: number | undefined
  /** The longest whole duration of a finished write or sync, or 0. */
  readonly syncMs: number
  /** When the latest of all finished writes began. */
  readonly writtenAtMs: number
  /** Whether an operation without a usual duration, such as a preallocation, is unfinished. */
  readonly hasOtherWork: boolean
  /** The error of the last probe, if it shows that the disk takes no writes. A full disk is no such failure. */
  readonly writeFailure?: string | undefined
}

/** DISKPAUSE-1, with a margin. It stays below the time after which the publishes to a queue without a leader fail. */
export const PAUSE_MS_MAX = 12_000

/** What a node's disk is doing at this moment. A `pause` that lasts too long becomes a `hang` (DISKPAUSE-1). */
export type DiskStall = 'none' | 'pause' | 'hang'

/**
 * Whether the applied metadata is ahead of the stored one (DRIVER-7). A `brief` lag is worth waiting for (DISKPAUSE-1). An
 * `overdue` one has lasted longer than a pause of the disk, or is caused by a full disk.
 */
export type StoreLag = 'none' | 'brief' | 'overdue'

/** STOREPROGRESS-1. The metadata that is applied now is stored once `stored` reaches the present `next`. */
export interface StoreCheckpoints {
  readonly next: number
  readonly stored: number
}

/** The present state of a node's own disk. All fields are cheap to read. */
export interface OwnDisk {
  readonly diskStall: DiskStall
  /** Unless this is `none`, `MetadataAccess.isStored` can be false. */
  readonly storeLag: StoreLag
  readonly checkpoints: StoreCheckpoints
}

/** The port through which a node measures its data directory. */
export interface DiskActivity {
  /** The event loop was `stalledMs` late for this sample, which does not count against the disk. */
  sample(stalledMs: number): DiskSample
  /** Starts a small synced write, unless the previous one is unfinished. */
  probe(): void
}

/** A part of each heartbeat. "Recent" means the last five seconds. */
export interface HealthReport {
  /** The longest write or sync in the last second that had one. */
  readonly syncMs: number
  /** The delay of the oldest unfinished write, sync or read, or 0. */
  readonly oldestWriteMs: number
  /** The time since the latest of all finished writes began. */
  readonly idleMs: number
  /** The longest recent delay of the disk. */
  readonly peakMs: number
  /** The mean delay of the disk that all but one of the recent seconds have reached. */
  readonly diskDelayMs: number
  /** Likewise, the time per second in which the process was kept from running. */
  readonly cpuDelayMs: number
  /** The CPU time per second that the main thread has used in two of the recent seconds. */
  readonly cpuUsedMs: number
  /** The CPU time per second that the node's group may use, or 0 if it knows of no quota. */
  readonly cpuQuotaMs: number
  /** The highest delay of either kind that two of the recent seconds have reached. */
  readonly highDelayMs: number
  /** The peers whose replicas still acknowledge so late that the sender's queues do not wait for them. */
  readonly lateNodes: readonly NodeId[]
}

/** A member that is unreachable, or runs a version without these measurements, counts as healthy. */
export interface MemberHealth extends Pick<HealthReport, 'syncMs' | 'oldestWriteMs'> {
  readonly state: 'healthy' | 'slow' | 'hung'
  /** Undefined if the member is healthy. */
  readonly part: 'disk' | 'cpu' | 'link' | undefined
  /** Whether the other nodes have taken over its leaders. This outlasts the fault (HEALTH-4). */
  readonly isDemoted: boolean
  /** The resources whose alarms are raised or near (AUTOCOPY-2). Absent if there are none. */
  readonly nearAlarms?: readonly ('memory' | 'disk')[]
}
