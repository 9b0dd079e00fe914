export type { Configuration as RaftConfiguration, Entry as RaftEntry, Message as RaftMessage } from '@warren/raft'
export { foundCluster } from './consensus/found-cluster.ts'
export { endOfHistory } from './consensus/recovered-node.ts'
export * from './interfaces/control.ts'
export * from './interfaces/lane.ts'
export type {
  ProposeDone,
  ProposeOutcome,
  RequestDone,
  RequestError,
  RequestHandler,
  Unavailable,
} from './interfaces/metadata-access.ts'
export * from './interfaces/metadata-access.ts'
export * from './interfaces/raft-store.ts'
export { MemoryRaftStore } from './interfaces/raft-store.ts'
export type { Unsubscribe } from './interfaces/subscription.ts'
export type { ForgetError } from './membership/membership-client.ts'
export * from './membership/membership-client.ts'
export { type AskMembersError, askMembers } from './membership/membership-client.ts'
export * from './membership/membership-rules.ts'
export type { DeclaredDown } from './membership/own-standing.ts'
export { MetadataService, type StartRefusal } from './metadata-service.ts'
export { encodeLostDefinitions, mergeLostDefinitions } from './partition/lost-definitions.ts'
export { effectiveHandling, type PartitionHandling } from './partition/partition-handling.ts'
export type { PartitionEvent } from './partition/partition-news.ts'
export type { JoinRefusal, LeaveRefusal } from './protocol/membership-messages.ts'
export type { Superseded } from './protocol/partition-messages.ts'
export type { MetadataServiceOptions, ProposalFilter } from './service-options.ts'
