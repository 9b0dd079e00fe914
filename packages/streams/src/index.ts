export type { EntrySink, GroupOptions, StreamConsumeOptions, StreamMessage } from './consuming/consume-options.ts'
export { PARENT_END_STATE } from './consuming/parent-gate.ts'
export { StreamConsumers } from './consuming/stream-consumers.ts'
export { GROUP_STATE_PREFIX } from './groups/group-store.ts'
export { StreamGroups } from './groups/stream-groups.ts'
export type { LeaderService } from './leader/leader-service.ts'
export { gapEntry, gapsOf, nextOffsetOf } from './protocol/offset-gaps.ts'
export { DivergedStreams } from './salvage/diverged-streams.ts'
export { publisherIdsOf } from './salvage/publisher-ids.ts'
export { SavedStreams } from './salvage/saved-streams.ts'
export { StreamDirectory, type StreamOptions } from './stream-directory.ts'
export { openStreamStorage } from './stream-storage.ts'
export {
  addSuperStreamPartitions,
  createSuperStream,
  type NewPartitions,
  SUPER_STREAM_PARTITIONS_MAX,
  type SuperStreamError,
  type SuperStreamHost,
} from './super-stream-creation.ts'
