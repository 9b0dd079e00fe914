/** Faults in the dormancy of replicated queues. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const AREA = 'dormant-replicas'
const QUEUES = 'packages/broker/src/queues'
const DORMANT = `${QUEUES}/leader/dormant`
const SCRIPTED = `${QUEUES}/mirror/replica/dormant-replica.test.ts`

export const DORMANT_REPLICA_FAULTS: readonly PlantedFault[] = [
  ...faultsIn(AREA, `${QUEUES}/mirror/replica/replica.ts`, SCRIPTED, {
    'a-replica-wakes-without-its-messages': [
      'if (dormant.size > 0) this.#messages.addInSlices(dormant.feed())',
      '',
      'SLEEP-2',
    ],
    'a-replica-forgets-its-producers': ['dormant.producers = this.notes.producers.pack()', '', 'SLEEP-2'],
  }),
  ...faultsIn(AREA, `${QUEUES}/leader/dormant-queue.ts`, SCRIPTED, {
    'a-dormant-leader-confirms-alone': ['if (this.isReplicated) return true', '', 'VISIT-2'],
  }),
  ...faultsIn(AREA, `${QUEUES}/leader/local-queue.ts`, SCRIPTED, {
    'a-leader-forgets-its-producers': [
      'if (producers !== undefined) this.notes.producers = ProducerTable.unpack(producers)',
      '',
    ],
  }),
  ...faultsIn(AREA, `${QUEUES}/mirror/replica/dormant-replica.ts`, SCRIPTED, {
    'a-lagging-replica-trusts-its-watermark': ['record.syncSet.includes(node)', 'true', 'SLEEP-2', 'REPLICA-4'],
  }),
  ...faultsIn(AREA, `${QUEUES}/directory/roles/mirror-registry.ts`, SCRIPTED, {
    'a-session-opens-beside-a-dormant-leader': [
      'entry.record.epoch < epoch',
      '!entry.isDormant && entry.record.epoch < epoch',
      'VISIT-6',
    ],
    'a-mirror-does-not-ask-for-a-session': ['if (!replica.hasSession) this', 'if (false) this', 'SLEEP-3'],
  }),
  ...faultsIn(AREA, `${QUEUES}/mirror/mirror-leader.ts`, SCRIPTED, {
    'sleeps-with-a-waiting-publish': [
      '  get isAtRest(): boolean {\n',
      '  get isAtRest(): boolean {\n    return true\n',
      'VISIT-1',
    ],
  }),
  ...faultsIn(AREA, `${QUEUES}/remote/peers/server/producer-intake.ts`, SCRIPTED, {
    'sleeps-before-it-answers-another-node': [
      'this.queue.pins += 1',
      'this.queue.pins = Math.min(this.queue.pins, 0)',
      'VISIT-1',
    ],
  }),
  ...faultsIn(AREA, `${DORMANT}/replica-visits.ts`, SCRIPTED, {
    'a-returning-mirror-stays-out-of-sync': [
      "=== 'running') this.request(uid, mirror)",
      "=== 'running') {}",
      'VISIT-3',
    ],
    'a-returning-node-wakes-all-queues': ['if (2 * this.#wokenCount >= this.wokenMax) return', '', 'VISIT-4'],
    'a-broadcast-does-not-wait': ['woken.gate.shut()', '{}', 'VISIT-4'],
    'a-broadcast-leaves-all-queues-open': ['this.#keptCount += 1', '{}', 'VISIT-5'],
  }),
  ...faultsIn(AREA, `${QUEUES}/remote/resend/wake-windows.ts`, `${QUEUES}/remote/resend/wake-windows.test.ts`, {
    'a-forwarded-broadcast-does-not-wait': ['this.gate.shut()', '{}', 'WINDOW-1'],
    'a-full-window-blocks-for-ever': ['this.fullTicks += 1', '{}', 'WINDOW-3'],
  }),
  ...faultsIn(AREA, `${QUEUES}/remote/resend/resend-buffer.ts`, `${QUEUES}/remote/resend/wake-windows.test.ts`, {
    'an-open-queue-counts-in-the-window': ['this.#isKnownOpen = true', '', 'WINDOW-4'],
    'a-publisher-waits-although-its-queue-has-answered': ['    answerGate?.open()\n', '', 'WINDOW-5'],
  }),
  ...faultsIn(AREA, `${QUEUES}/remote/resend/resend-buffers.ts`, `${QUEUES}/remote/resend/wake-windows.test.ts`, {
    'a-second-broadcast-does-not-wait': ['resendBuffer.fellAsleep()', '{}', 'WINDOW-4'],
  }),
  ...faultsIn(
    AREA,
    `${QUEUES}/remote/peers/server/produced-queues.ts`,
    `${QUEUES}/remote/resend/wake-windows.test.ts`,
    {
      'a-broadcast-outruns-a-returning-mirror': ['mirrors?.hasLaggingMirror === true', 'false', 'VISIT-7'],
    },
  ),
  ...faultsIn(AREA, `${QUEUES}/remote/resend/resend-buffers.ts`, `${QUEUES}/remote/resend/resend-buffer.test.ts`, {
    'full-buffers-block-every-vhost': [' && part.bytes > this.#reserveBytes', '', 'RESEND-7'],
  }),
  ...faultsIn(AREA, `${QUEUES}/leader/local-handle.ts`, SCRIPTED, {
    'a-former-leader-discards-publishes': ["this.hasSteppedDown ? 'refused' : ", '', 'VISIT-6'],
  }),
]
