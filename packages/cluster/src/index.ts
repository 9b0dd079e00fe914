export type { Configuration as RaftConfiguration, Entry as RaftEntry, Message as RaftMessage } from '@warren/raft'
export type { LogHistory } from '@warren/recovery'
export { foundCluster } from './consensus/found-cluster.ts'
export { endOfHistory } from './consensus/recovered-node.ts'
export type {
  Alarm,
  Answer,
  AskError,
  ControlLanes,
  ControlListener,
  ControlMessage,
  ControlResponse,
  DisconnectReason,
  DuplicateRefusal,
  Heartbeat,
  OwnVitals,
  Peer,
  PeerAddress,
  PeerIdentity,
  PeerMismatch,
  Question,
  VhostAlarm,
} from './interfaces/control.ts'
export type { DiskActivity, DiskSample, HealthReport, MemberHealth } from './interfaces/health.ts'
export { type OwnDisk, PAUSE_MS_MAX } from './interfaces/health.ts'
export { type DataLaneListener, type DataLanes, LANE_BATCH_BYTES_MAX, LANE_PREFIX_BYTES } from './interfaces/lane.ts'
export {
  type ClusterStatus,
  DEFAULT_CLUSTER_SETTINGS,
  type EventsListener,
  type LocalMember,
  type MetadataAccess,
  type ProposeDone,
  type ProposeOutcome,
  type RequestDone,
  type RequestHandler,
  type Unavailable,
} from './interfaces/metadata-access.ts'
export { BLANK_RECOVERY, MemoryRaftStore, type RaftRecovery, type RaftStore } from './interfaces/raft-store.ts'
export type { Unsubscribe } from './interfaces/subscription.ts'
export {
  type AskMembersError,
  askMembers,
  type ForgetError,
  type JoinError,
  type Joined,
  joinCluster,
  type LeaveError,
  leaveCluster,
} from './membership/membership-client.ts'
export type { DeclaredDown } from './membership/own-standing.ts'
export type { StartRefusal } from './membership/start-up.ts'
export { MetadataService } from './metadata-service.ts'
export { encodeLostDefinitions, mergeLostDefinitions } from './partition/lost-definitions.ts'
export { effectiveHandling, type PartitionHandling, shapeOf } from './partition/partition-handling.ts'
export type { PartitionEvent } from './partition/partition-notifier.ts'
export { type Answered, BatchedRequest, type RequestDependencies } from './peers/batched-request.ts'
export { LEASE_HEARTBEATS, MISSED_HEARTBEATS_MAX } from './peers/peer-settings.ts'
export {
  BRIEF_CONNECT_MS,
  type Duplicate,
  duplicateText,
  type ProbeProcess,
  type ProbeResult,
  ProcessGuard,
} from './peers/process-guard.ts'
export type { PromotionCounts } from './peers/promotion-count.ts'
export { type SettingDifference, SettingsComparison } from './peers/settings-comparison.ts'
export type { Superseded } from './protocol/partition-messages.ts'
export type { PromotionReport, PromotionRequest, PromotionResult } from './protocol/promotion-messages.ts'
export { MISMATCH_TEXTS, promotionRefusalText } from './protocol/promotion-messages.ts'
export {
  answerPeers,
  askPeer,
  BYTES_PAYLOAD,
  jsonObject,
  jsonPayload,
  NO_PAYLOAD,
  type RequestType,
} from './protocol/request-type.ts'
export { ReplicaRebuilder } from './replicas/replica-rebuilder.ts'
export type { ProposalFilter } from './service-options.ts'
