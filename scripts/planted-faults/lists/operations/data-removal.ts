/** Faults in the code that deletes, restores or repairs a node's data without an operator. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const REMOVAL = 'packages/server/src/lifecycle/removal'
const QUEUES = 'packages/broker/src/queues'
const POWER_CUTS = 'packages/sim/src/sites/power-cuts.test.ts'
const SOCKETS = 'packages/platform/src/sockets'
const EXPIRY = `${QUEUES}/leader/expiry`

export const DATA_REMOVAL_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('data', `${REMOVAL}/surplus-nodes.ts`, 'packages/sim/src/members/surplus-nodes.test.ts', {
    'saved-messages-are-deleted': ['saved.length > 0', 'false'],
    'the-vacated-file-is-not-synced': ['newName)\n    await group.syncDirectory()', 'newName)', 'NODE-GROUP-5'],
  }),
  ...faultsIn('data', `${REMOVAL}/own-data.ts`, 'packages/sim/src/formation/automatic-reset.test.ts', {
    'a-node-with-stream-messages-is-reset': ['.endOffset > 0', '.endOffset < 0', 'SEPARATE-4'],
  }),
  ...faultsIn('data', `${QUEUES}/standby/fetching/replica-restore.ts`, POWER_CUTS, {
    'a-restore-ends-before-its-sync': ['messageLog.durableSequence < appendedSequence', 'false', 'RESORT-2'],
  }),
  ...faultsIn(
    'data',
    `${QUEUES}/standby/fetching/message-repair.ts`,
    `${QUEUES}/standby/fetching/message-repair.test.ts`,
    {
      'a-repair-revives-a-message': [
        'holder?.positionOf(target.index) === position',
        'holder !== undefined',
        'REPAIR-7',
      ],
    },
  ),
  ...faultsIn('data', 'packages/standby/src/queue-restorer.ts', 'packages/sim/src/sites/forced-start.test.ts', {
    'any-restore-gives-up-the-standby': ["restoreCause?.kind !== 'forcedStart'", 'false', 'RESORT-6', 'RESORT-12'],
  }),
  ...faultsIn('data', `${EXPIRY}/lossless-expiry.ts`, `${EXPIRY}/expiry-takeover.test.ts`, {
    'a-queue-expires-during-a-takeover': ['hasPendingChanges || ', '', 'EXPIRY-1'],
  }),
  ...faultsIn('sockets', `${SOCKETS}/unix-sockets.ts`, `${SOCKETS}/unix-sockets.test.ts`, {
    'deletes-a-regular-file': ['!existing.isSocket()', 'false'],
  }),
]
