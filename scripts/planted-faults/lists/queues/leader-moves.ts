/** Faults that make planned moves of a leader nack, drop, repeat or reorder publishes. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const QUEUES = 'packages/broker/src/queues'
const MOVES_TEST = 'packages/sim/src/rules/leader-moves.test.ts'
const STOP_TEST = 'packages/amqp/src/channel/publishing/stopping-leader.test.ts'

export const LEADER_MOVE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('moves', 'packages/queue/src/mirror/producer-table.ts', MOVES_TEST, {
    'knows-only-the-previous-leader': ['.slice(-INHERITANCES_MAX)', '.slice(-1)', 'FORWARD-1'],
  }),
  ...faultsIn('moves', `${QUEUES}/directory/roles/mirror-registry.ts`, `${QUEUES}/remote/resend/hand-on.test.ts`, {
    'promotes-a-mirror-with-a-gap': ['replica.wouldGetGap(alive)', 'false', 'DEFERRED-1'],
  }),
  ...faultsIn('moves', `${QUEUES}/directory/roles/mirror-registry.ts`, `${QUEUES}/mirror/planned-moves.test.ts`, {
    'promotes-a-joining-mirror-with-a-gap': [' || replica.wasSynchronised', '', 'DEFERRED-1'],
  }),
  ...faultsIn('moves', `${QUEUES}/directory/roles/role-transitions.ts`, `${QUEUES}/mirror/planned-moves.test.ts`, {
    'promotes-a-new-mirror-with-a-gap': ['isInSync && recovered === undefined', 'false', 'DEFERRED-4'],
    'promotes-a-mirror-between-two-slices': ['deferred.finish(uid)', '', 'DEFERRED-5'],
    'follows-a-leader-between-two-slices': [
      '?.epoch) mirrors.deferred.finish(record.uid)',
      '?.epoch) {}',
      'DEFERRED-5',
    ],
  }),
  ...faultsIn('moves', `${QUEUES}/mirror/deferred-sessions.ts`, `${QUEUES}/mirror/planned-moves.test.ts`, {
    'does-not-wait-for-the-metadata': [' && nowMs >= session.mayJoinUntilMs', '', 'DEFERRED-1'],
    'applies-a-long-session-early': ['RECORDS_MAX = 500_000', 'RECORDS_MAX = 16_384', 'DEFERRED-1'],
  }),
  ...faultsIn('moves', `${QUEUES}/mirror/replication-sessions.ts`, `${QUEUES}/mirror/planned-moves.test.ts`, {
    'refers-to-a-deferred-session': ['REFERENCED_BYTES_MAX && progress.isInSync', 'REFERENCED_BYTES_MAX', 'DEFERRED-3'],
  }),
  ...faultsIn('moves', `${QUEUES}/mirror/mirror-leader.ts`, `${QUEUES}/remote/resend/hand-on.test.ts`, {
    'forgets-the-first-leader': ['node === formerLeader || (', '(', 'MIRROR-6'],
  }),
  ...faultsIn('moves', `${QUEUES}/mirror/mirror-leader.ts`, `${QUEUES}/mirror/planned-moves.test.ts`, {
    'delivers-from-a-deferred-session': ['progress.isInSync || !this.#changes.isAwaited(node)', 'true', 'DEFERRED-3'],
    'refuses-while-a-former-leader-rejoins': ['?.hasJoined !== false', '?.hasJoined !== undefined', 'MIRROR-6'],
  }),
  ...faultsIn('moves', `${QUEUES}/mirror/mirror-leader.ts`, MOVES_TEST, {
    'refuses-below-min-in-sync': ['this.awaitsFormerLeader && isEarly', 'false', 'MIRROR-6'],
  }),
  ...faultsIn('moves', `${QUEUES}/mirror/mirror-leader.ts`, `${QUEUES}/directory/queue-maintenance.test.ts`, {
    'overtakes-publishes-without-an-epoch': ['!mayGetUnfenced(record)', 'true', 'MIRROR-9'],
  }),
  ...faultsIn('moves', `${QUEUES}/remote/remote-queue.ts`, `${QUEUES}/directory/queue-maintenance.test.ts`, {
    'publishes-ahead-of-the-new-leader': [' || mayHaveJustMoved(record)', ''],
  }),
  ...faultsIn('moves', `${QUEUES}/remote/resend/resend-buffer.ts`, `${QUEUES}/remote/resend/resend-buffer.test.ts`, {
    'drops-a-forwarded-message-in-an-outage': [' && !mayWait', '', 'RESEND-8'],
  }),
  ...faultsIn('moves', `${QUEUES}/directory/queue-directory.ts`, `${QUEUES}/remote/resend/hand-on.test.ts`, {
    'stops-before-the-replication': ['unreplicated.length > 0', 'false'],
  }),
  ...faultsIn('moves', `${QUEUES}/remote/resend/keep-unreplicated.ts`, STOP_TEST, {
    'stops-without-saving-unreplicated-publishes': ['waiting.keep([uid], message, sentAs)', '', 'FORWARD-8'],
  }),
  ...faultsIn('moves', `${QUEUES}/remote/waiting/sent-copies.ts`, STOP_TEST, {
    'repeats-what-its-own-log-has': ['ledCount === record.epoch - epoch', 'false', 'FORWARD-8'],
  }),
]
