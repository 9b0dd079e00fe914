// The entry point `@warren/broker/transactions`: the parts of the broker that only `@warren/transactions` uses. A
// transaction reaches a queue through the interfaces below, and never through the queue's class.
export { keysOf } from '../dead-letters/dead-letter.ts'
export { DroppedStore } from '../dead-letters/dropped-store.ts'
export { RewriteBuffer } from '../publishing/rewrite-buffer.ts'
export type {
  Admittance,
  AdmittedDemand,
  Demand,
  ReleaseDone,
  Reservation,
  TransactionAdmission,
} from '../queues/leader/admission.ts'
export { CommitQueue } from '../queues/leader/commit-queue.ts'
export type { StagedRange } from '../queues/leader/expiry/deletion-check.ts'
export type { DeliveryHold } from '../queues/leader/pump/delivery-notes.ts'
export type { TransactionQueue } from '../queues/leader/views/noting-queue.ts'
export { type CommitHead, commitHeads } from '../queues/records/notes/commit-notes.ts'
export type { Note } from '../queues/records/notes/note-kinds.ts'
export type { CommitService } from '../queues/remote/peers/server/peer-server.ts'
export { acceptedHeaders } from '../take-content.ts'
