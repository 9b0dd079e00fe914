/** The start, stop and restart of a node's application. This folder performs no I/O of its own, so the simulator runs it. */
export { ApplicationRunner } from './application-runner.ts'
export { Fence } from './fence.ts'
export { type Identity, readAnyIdentity, writeIdentity } from './identity-file.ts'
export { IdentityStore } from './identity-store.ts'
export { type ApplicationCore, type CoreOptions, type StoredParts, startInOrder } from './start-order.ts'
