/** Faults that make a stall cost a client more than the wait. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const CONSUMING = 'packages/amqp/src/channel/delivering/stalls.test.ts'
const PUBLISHING = 'packages/amqp/src/channel/publishing/stalls.test.ts'

export const STALL_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('stalls', 'packages/session/src/consuming/failover.ts', CONSUMING, {
    'cancels-a-suspended-consumer': ["servesAlone ? 'retry' : 'awaitReturn'", "'cancel'", 'RESUME-1'],
    'resumes-on-stale-metadata': ['!isCurrent && !servesAlone', 'false', 'RESUME-2'],
  }),
  ...faultsIn('stalls', 'packages/model/src/history/node-life.ts', 'test/sim/stalls.test.ts', {
    'replaces-any-transient-queue': ["!hasCapability(featureFlags, 'keepsStalledQueues')", 'true', 'ABSENCE-4'],
  }),
  ...faultsIn('stalls', 'packages/session/src/topology/queues.ts', CONSUMING, {
    'refuses-to-declare-a-stalled-queue': ['isStalledQueue(scope, name)', 'false', 'REQUEST-5'],
  }),
  ...faultsIn('stalls', 'packages/session/src/consuming/consumers.ts', CONSUMING, {
    'resumes-without-a-grant': ['host.grants.renew(consumer)', '[]', 'RESUME-2'],
  }),
  ...faultsIn('stalls', 'packages/session/src/own-absence.ts', CONSUMING, {
    'keeps-the-owner-of-a-replaced-queue': ['if (this.#isAbsent) this.#lost.add(connection)', '', 'ABSENCE-6'],
    'returns-with-a-revoked-consumer': ['this.#recheckPermissions()', '', 'ABSENCE-9'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/leader/takeover/suspended-consumers.ts', CONSUMING, {
    'takes-a-broken-lane-for-a-departure': ["cause === 'lost' && member.running", 'false', 'SUSPENDED-1'],
    'admits-a-second-exclusive-consumer': ['return !this.#hasLeft(holder)', 'return false', 'SUSPENDED-2'],
  }),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/peers/publish-replay.ts', PUBLISHING, {
    'enqueues-a-copy-after-a-restart': ['hasRestarted ? firstUnsent : this.#next', 'this.#next', 'REPLAY-2'],
    'replays-to-a-queue-that-is-down': ['mayMemberReturn(metadata.current.member(nodeId))', 'false', 'REPLAY-3'],
  }),
  ...faultsIn(
    'stalls',
    'packages/broker/src/queues/remote/peers/publish-replay.ts',
    'packages/stomp/src/stalls.test.ts',
    {
      'confirms-a-refused-repetition': ['this.#next >= this.#firstAccepted', 'true', 'REPLAY-4'],
    },
  ),
  ...faultsIn('stalls', 'packages/broker/src/queues/remote/resend/waiting-publishes.ts', PUBLISHING, {
    'overtakes-a-waiting-publish': ['this.#backlogs.has(uid) && uid !== this.#sendingUid', 'false', 'WAITING-1'],
    'waits-without-a-limit': ['message.recordBytes + MESSAGE_BYTES <= freeBytes', 'true', 'WAITING-2'],
  }),
]
