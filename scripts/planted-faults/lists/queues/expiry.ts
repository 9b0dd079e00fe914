/** Faults by which a queue with an `x-expires-strategy` loses a message. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const BROKER = 'packages/broker/src'
const EXPIRY = `${BROKER}/queues/leader/expiry/lossless-expiry.ts`
const CHECK = `${BROKER}/queues/leader/expiry/deletion-check.ts`
const SCRIPTED = `${BROKER}/queues/leader/expiry/lossless-expiry.test.ts`
const AWAITED = 'packages/amqp/src/channel/publishing/awaited-queues.test.ts'
const SIMULATION = 'test/sim/expiry.test.ts'

export const EXPIRY_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('expiry', EXPIRY, SIMULATION, {
    'a-queue-ignores-the-schedule': ['this.#schedule.poll(record)', "'clear'", 'EXPIRY-11'],
    'a-queue-expires-with-its-backlog': ['if (backlogCount > 0)', 'if (backlogCount > 1)', 'EXPIRY-1'],
    'an-expiring-queue-confirms-publishes': ["return this.#phase === 'proposed' ||", 'return', 'EXPIRY-2'],
  }),
  ...faultsIn('expiry', `${BROKER}/queues/remote/peers/server/produced-queues.ts`, SCRIPTED, {
    'a-restarted-leader-confirms-a-late-publish': ['(flags & PRODUCE_NEEDS_QUEUE) !== 0', 'false', 'EXPIRY-3'],
  }),
  ...faultsIn('expiry', `${BROKER}/dead-letters/dead-letter-writer.ts`, SCRIPTED, {
    'an-unroutable-backlog-is-dropped': ['else if (this.#needsTarget(dead))', 'else if (false)', 'EXPIRY-5'],
    'the-next-leader-inherits-an-expiry': ['=> !this.#endings.isRevocable(index))', '=> true)', 'EXPIRY-8'],
  }),
  ...faultsIn('expiry', `${BROKER}/dead-letters/dead-letter-writer.ts`, SIMULATION, {
    'a-new-strategy-drops-the-batch': ['else if (this.#isExpiryRevoked(dead))', 'else if (false)', 'EXPIRY-8'],
  }),
  ...faultsIn('expiry', CHECK, 'packages/sim/src/sites/standby-expiry.test.ts', {
    'the-deletion-overtakes-the-standby': ['hasReachedStandby && ', '', 'EXPIRY-6'],
  }),
  ...faultsIn('expiry', EXPIRY, AWAITED, {
    'the-deletion-overtakes-a-scheduled-message': ["if (schedule === 'clear') this", 'if (true) this', 'EXPIRY-11'],
    'an-announcement-leaves-the-report': ['this.interrupt()', '', 'EXPIRY-12'],
    'an-awaited-queue-nacks': ['if (maySeal && ', 'if (', 'EXPIRY-11'],
  }),
  ...faultsIn('expiry', 'packages/session/src/publishing/schedule.ts', AWAITED, {
    'a-late-scheduled-message-is-confirmed': ['expiring.length === 0 ||', 'true ||', 'EXPIRY-12'],
    'a-late-scheduled-message-is-committed': ['transaction?.announceTo(expiring)', '', 'EXPIRY-12'],
  }),
  ...faultsIn('expiry', `${BROKER}/schedule/schedule-requests.ts`, AWAITED, {
    'an-earlier-announcement-confirms-a-message': ['of callers)', 'of [...callers, ...next.splice(0)])', 'EXPIRY-12'],
  }),
  ...faultsIn('expiry', `${BROKER}/dead-letters/dead-letter.ts`, AWAITED, {
    'a-rename-drops-a-scheduled-message': ['routingKey: firstName ?? ', 'routingKey: ', 'HELD-1'],
  }),
  ...faultsIn('expiry', CHECK, SCRIPTED, {
    'the-deletion-overtakes-a-staged-commit': [" && this.#commits === 'released'", '', 'EXPIRY-7'],
  }),
]
