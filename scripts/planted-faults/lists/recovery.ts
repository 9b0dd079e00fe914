/** Faults in the verdicts on an older or empty disk, which the enumeration of three nodes' outages must catch. */
import { faultsIn, type PlantedFault } from '../planted-fault.ts'

const SOURCES = 'packages/recovery/src'
const THREE_NODES = `${SOURCES}/three-nodes.test.ts`
const MAJORITY = 'packages/sim/src/formation/intact-majority.test.ts'

export const RECOVERY_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('outages', `${SOURCES}/logs/compare-logs.ts`, THREE_NODES, {
    'no-log-is-ahead': ["if (isAhead(one, other)) return 'ahead'", '', 'POSITION-1'],
    'an-earlier-epoch-is-ahead': ['one.epoch > other.epoch', 'true', 'POSITION-1'],
  }),
  ...faultsIn('outages', `${SOURCES}/replicas/queue-verdict.ts`, THREE_NODES, {
    'a-new-majority-is-not-compared': ['return reachable.some(', 'return false && reachable.some(', 'COMPARE-5'],
    'yielded-replicas-wait': ['replicas.length === 0', 'true', 'COMPARE-4'],
  }),
  ...faultsIn('outages', `${SOURCES}/replicas/stream-verdict.ts`, THREE_NODES, {
    'a-stream-leads-uncompared': ['furthest?.node ?? self', 'self', 'LEAD-5'],
  }),
  ...faultsIn('outages', `${SOURCES}/disk/marker-verdict.ts`, THREE_NODES, {
    'no-markers-are-written': ['return canAppend &&', 'return false &&', 'MAJORITY-4'],
    'markers-are-ignored': ['metadata.markedIndexOf(self)', '0', 'MARKER-1'],
  }),
  ...faultsIn('outages', `${SOURCES}/disk/loss-verdict.ts`, THREE_NODES, {
    'missing-files-are-not-reported': ['return isShared ?', 'return false ?', 'RESORT-9'],
  }),
  ...faultsIn('outages', `${SOURCES}/raft/raft-verdicts.ts`, THREE_NODES, {
    'a-diverged-node-stays': ['agreeingWith(one) * 2 > discNodeCount', 'false', 'MAJORITY-3'],
    'an-empty-voter-is-awaited': ['isEmptyNode(probe.answer)', 'false', 'MAJORITY-5'],
  }),
  ...faultsIn('outages', 'packages/server/src/lifecycle/history/queue-recovery.ts', MAJORITY, {
    'a-start-compares-without-a-majority': ['await this.#awaitMajority()', '', 'COMPARE-5'],
  }),
]
