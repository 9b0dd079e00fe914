/** Faults that make a stall cost a client more than the wait. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const CONSUMING = 'packages/amqp/src/channel/delivering/stalls.test.ts'
const PUBLISHING = 'packages/amqp/src/channel/publishing/stalls.test.ts'
const OUTAGES = 'packages/amqp/src/channel/publishing/outages.test.ts'

export const STALL_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/waiting/waiting-publishes.ts', 'test/sim/stalls.test.ts', {
    'forgets-its-files-at-a-start': ['waitingFolder?.takeFound() ?? []', '[]', 'SIM-STALL-6'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/waiting/sent-copies.ts', OUTAGES, {
    'skips-a-copy-that-has-not-arrived': ['number < report.next', 'true', 'REPLAY-9'],
  }),
  ...faultsIn('stalls', 'packages/session/src/consuming/failover.ts', CONSUMING, {
    'cancels-a-suspended-consumer': ["servesAlone ? 'retry' : 'awaitReturn'", "'cancel'", 'RESUME-1'],
    'resumes-on-stale-metadata': ['!isCurrent && !servesAlone', 'false', 'RESUME-2'],
  }),
  ...faultsIn('stalls', 'packages/model/src/history/node-life.ts', 'test/sim/stalls.test.ts', {
    'replaces-any-transient-queue': ["followsOldRule(featureFlags, 'stalledQueuesAreReplaced')", 'true', 'ABSENCE-4'],
  }),
  ...faultsIn('stalls', 'packages/session/src/topology/queues.ts', CONSUMING, {
    'refuses-to-declare-a-stalled-queue': ['isStalledQueue(scope, name)', 'false', 'REQUEST-5'],
  }),
  ...faultsIn('stalls', 'packages/session/src/consuming/consumers.ts', CONSUMING, {
    'resumes-without-a-grant': ['host.grants.renew(consumer)', '[]', 'RESUME-2'],
  }),
  ...faultsIn('stalls', 'packages/session/src/own-absence.ts', CONSUMING, {
    'keeps-the-owner-of-a-replaced-queue': ['if (this.#isAbsent) this.#lost.add(connection)', '', 'ABSENCE-6'],
  }),
  ...faultsIn('stalls', 'packages/session/src/permission-changes.ts', CONSUMING, {
    'returns-with-a-revoked-consumer': ['connection.recheckPermissions()', '{}', 'ABSENCE-9'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/leader/takeover/suspended-consumers.ts', CONSUMING, {
    'takes-a-broken-lane-for-a-departure': ["cause === 'lost' && member.running", 'false', 'SUSPENDED-1'],
    'admits-a-second-exclusive-consumer': ['return !this.#hasLeft(holder)', 'return false', 'SUSPENDED-2'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/peers/replay-receiver.ts', PUBLISHING, {
    'enqueues-a-copy-after-a-restart': ['if (hasRestarted) this.#recall()', '', 'REPLAY-2'],
    'replays-to-a-queue-that-is-down': ['return isMemberAbsent(member)', 'return false', 'REPLAY-3'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/peers/replay-receiver.ts', OUTAGES, {
    'reports-an-unsynced-publish': ['note.sequence <= messageLog.durableSequence', 'true', 'REPLAY-5'],
    'takes-a-busy-disk-for-a-hung-one': ['this.#unsyncedTicks >= HUNG_TICKS', 'true', 'REPLAY-8'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/peers/peer-connection.ts', OUTAGES, {
    'closes-before-its-last-report-arrives': ['this.#replayReceiver.isNumbering', 'false', 'REPLAY-7'],
    'handles-a-publish-after-its-last-report': ['!this.#isAwaitedAtStop(kind, buffer, start)', 'false', 'REPLAY-7'],
    'stops-without-asking-for-its-publishes': ['this.#replaySender.hasCopies', 'false', 'REPLAY-7'],
  }),
  ...faultsIn(
    'stalls',
    'packages/broker/src/queues/remote/peers/replay-receiver.ts',
    'packages/stomp/src/stalls.test.ts',
    {
      'confirms-a-refused-repetition': ['this.#next >= this.#firstAccepted', 'true', 'REPLAY-4'],
    },
  ),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/waiting/waiting-publishes.ts', PUBLISHING, {
    'overtakes-a-waiting-publish': ['this.#waits.has(uid) && uid !== this.#sendingUid', 'false', 'WAITING-1'],
    'drops-a-mandatory-message': ['pendingReturn.queueCount === 0', 'false', 'WAITING-4'],
    'waits-without-a-limit': ['isAvailable || hasCapacity', 'true', 'WAITING-2'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/waiting/vhost-backlogs.ts', OUTAGES, {
    'leaves-sent-messages-in-a-file': ['if (isChanged) {', 'if (isChanged && left.length === 0) {', 'SPILL-2'],
    'saves-old-messages-last': ["['first', [...inFlight", "['last', [...inFlight", 'SPILL-3'],
  }),
]
