/** Faults in the handling of slow followers, and of copies to them. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const QUEUES = 'packages/broker/src/queues'
const SIMULATED = 'packages/sim/src/rules/degraded-probe.test.ts'
const SCRIPTED = `${QUEUES}/mirror/slow-peers/slow-peers.test.ts`

export const SLOW_PEER_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('slow-peers', `${QUEUES}/mirror/slow-peers/peer-lateness.ts`, SIMULATED, {
    'excludes-nobody': ['if (score.deservesExclusion)', 'if (false)', 'LATE-1'],
    'excludes-a-needed-replica': ['- silentCount >= replicasMin(record)', '>= 0', 'LATE-5'],
  }),
  ...faultsIn('slow-peers', `${QUEUES}/mirror/slow-peers/lateness-score.ts`, SIMULATED, {
    'readmits-without-probation': ['>= this.probationMs', '>= 0', 'LATE-4'],
  }),
  ...faultsIn('slow-peers', 'packages/streams/src/leader/replica-feed.ts', SIMULATED, {
    'copies-without-a-window': ['window?.capacityFor(this)', 'undefined', 'COPYWINDOW-1'],
  }),
  ...faultsIn('slow-peers', `${QUEUES}/mirror/mirror-leader.ts`, SCRIPTED, {
    'nacks-during-readmission': ['if (this.#hasReachedMinimum)', 'if (false)', 'MIRROR-8'],
  }),
  ...faultsIn('slow-peers', `${QUEUES}/mirror/mirrored-queue.ts`, SCRIPTED, {
    'ignores-a-log-backlog': [' || lane.hasLogBacklog === true', '', 'LOGBACKLOG-1'],
  }),
]
