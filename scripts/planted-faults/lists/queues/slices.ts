/** Faults that make a node's start or failure stall the other nodes, or that misuse a partly applied command. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const MODEL = 'packages/model/src/state/slices/sliced-command.test.ts'
const ENTRIES = 'packages/cluster/src/consensus/sliced-entries.test.ts'
const QUEUES = 'packages/broker/src/queues'
const SWEEPS = `${QUEUES}/directory/roles/queue-sweeps.test.ts`

export const SLICE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('slices', 'packages/model/src/state/slices/sliced-command.ts', MODEL, {
    'visits-all-queues-at-once': ['left > 0 && ', '', 'SLICED-1'],
  }),
  ...faultsIn('slices', 'packages/cluster/src/consensus/metadata-replica.ts', ENTRIES, {
    'slices-time-proposals-out': ['this.#book.postpone(delayMs)', '', 'SLICED-3'],
  }),
  ...faultsIn('slices', `${QUEUES}/mirror/mirror-leader.ts`, `${QUEUES}/mirror/replica/dormant-replica.test.ts`, {
    'refuses-publishes-until-a-mirror-rejoins': [' + REJOIN_MS_MAX', '', 'MIRROR-8'],
  }),
  ...faultsIn(
    'slices',
    `${QUEUES}/directory/roles/own-leadership.ts`,
    `${QUEUES}/directory/roles/own-leadership.test.ts`,
    {
      'continues-the-previous-epoch': [' && !awaitsEpoch', '', 'SLICED-4'],
    },
  ),
  ...faultsIn('slices', `${QUEUES}/directory/roles/queue-roles.ts`, SWEEPS, {
    'serves-a-queue-before-its-update': ['this.#sweeps.catchUp(uid)', '', 'SWEEP-2'],
  }),
  ...faultsIn('slices', `${QUEUES}/directory/roles/role-transitions.ts`, SWEEPS, {
    'leads-during-its-step-down': [' && !this.#handingOver.has(record.uid)', '', 'ROLE-1'],
  }),
  ...faultsIn('slices', `${QUEUES}/mirror/overload/leader-rounds.ts`, SWEEPS, {
    'own-stall-removes-a-mirror': ['nowMs - stalledMs', 'nowMs'],
  }),
  ...faultsIn(
    'slices',
    `${QUEUES}/mirror/overload/session-backlogs.ts`,
    `${QUEUES}/mirror/overload/session-backlogs.test.ts`,
    {
      'a-backlog-hides-a-failed-mirror': ['wait.isAnswered && ', '', 'ROUNDS-2'],
    },
  ),
  ...faultsIn(
    'slices',
    `${QUEUES}/mirror/overload/sync-set-proposals.ts`,
    `${QUEUES}/mirror/overload/sync-set-proposals.test.ts`,
    {
      'a-slow-mirror-floods-the-metadata-log': ['this.#underWayCount += 1', '', 'SYNCLIMIT-1'],
    },
  ),
  ...faultsIn('slices', `${QUEUES}/directory/roles/queue-roles.ts`, `${QUEUES}/remote/resend/wake-windows.test.ts`, {
    'a-policy-wakes-all-queues': ['wakes && dormant.visits.isFull', 'false', 'VISIT-4'],
  }),
]
