/** Storage: the segmented message log and the Raft log over the Disk port. */

export type { Crc32 } from './block.ts'
export { CorruptLogError } from './corrupt-log-error.ts'
export type { MessageLogOptions } from './message-log-options.ts'
export type { DamagedMessage, DamageOccasion } from './messages/damage/damaged-messages.ts'
export { MessageLog } from './messages/message-log.ts'
export { SEGMENT_BYTES } from './messages/recovery/log-recovery.ts'
export type { RecoveredQueue, RecoveredQueues } from './messages/recovery/recovered-queues.ts'
export type { DiskPlace, LocatedMessage } from './messages/segments/message-memory.ts'
export type { Notes } from './messages/tables/note-table.ts'
export type { IsSettled } from './messages/upkeep/compaction.ts'
export { RaftLog, type RaftLogOptions, type RaftPersist, type RecoveredRaft } from './raft/raft-log.ts'
export type { RaftConfiguration, RaftEntry, RaftHardState, RaftSnapshot } from './raft/raft-record.ts'
