/**
 * The start, stop and restart of a node's application, and the changes of its membership. This folder performs no I/O of
 * its own, so the simulator runs it.
 */
export { ApplicationRunner, type StartOptions } from './application-runner.ts'
export type { Fence, FencedConnection } from './fence.ts'
export type { PeerState } from './formation/formation-rules.ts'
export { takeOwnName } from './formation/own-name.ts'
export { CopiedNode } from './history/copied-node.ts'
export { type Identity, isBlank, readAnyIdentity, writeIdentity } from './identity-file.ts'
export { type IdentityFiles, IdentityStore } from './identity-store.ts'
export { type DiscoveryDependencies, NodeDiscovery } from './node-discovery.ts'
export { OwnMembership } from './own-membership.ts'
export type { RaftSource } from './raft-source.ts'
export { PROMOTION_TIMEOUT_MS, promoteSite } from './standby/promote-site.ts'
export {
  type ApplicationCore,
  type ApplicationRefusal,
  type CoreOptions,
  type OnStop,
  type StoredParts,
  startInOrder,
} from './start-order.ts'
