/**
 * The decisions about a disk that may be older, empty or damaged, in the order in which a starting node takes them. Each
 * is a synchronous function from evidence to a verdict. The caller collects the evidence and carries out the verdict.
 * development/recovery-model.md has the table of verdicts, and an example for each rule.
 */

// Step 1. While the node waits for a Raft leader: may it campaign, continue alone, or keep its Raft log at all?

export { haveDiverged, type LogHistory } from './raft/divergence.ts'
export {
  decideAbsentVoter,
  decideCandidacy,
  decideDivergedLeader,
  decideDivergence,
  decidingDiscNodes,
  firstCandidacy,
  type ProbeAnswer,
  type RaftEvidence,
} from './raft/raft-verdicts.ts'

// Step 2. The metadata is now current. Has the data directory forgotten a start of its own node?

export { decideIncarnation, type IncarnationVerdict } from './disk/incarnation-verdict.ts'

// Step 3. Do the Raft markers show that the disk has forgotten entries? Running nodes ask for the markers.

export { canCheckMarkers, decideMarkers, needsMarkers, type StartIndex } from './disk/marker-verdict.ts'

// Step 4. While the message log is recovered: does it lack files or entries, or end before a peer's record of it?

export {
  completeStreams,
  decideLogLoss,
  type LogLoss,
  type LossAction,
  needsPeerRecords,
  reportsLogLoss,
} from './disk/loss-verdict.ts'

// Step 5. Which of the recovered queue logs are too unreliable to win a comparison?

export { decideQueueLog } from './disk/queue-log-verdict.ts'

// Step 6. Before the node announces its start: does it lead, follow, yield, wait for or restore each queue?
// Step 7. After the announcement: does it take over a queue that it has yielded?

export { type LogEnd, type LogPosition, provesSettlements } from './logs/queue-logs.ts'
export {
  type ClusterView,
  comparedQueues,
  decideQueue,
  decideYieldedQueue,
  mustCompareAgain,
  type QueueDecision,
  queuesThatRestart,
} from './replicas/queue-verdict.ts'

// Step 8. Whenever the metadata promotes a replica of a stream: does it lead, yield, wait or restore?

export type { StreamLogAnswer, StreamLogSummary } from './logs/stream-logs.ts'
export { decideStream, mustUnverifyFollower, type StreamEvidence } from './replicas/stream-verdict.ts'
