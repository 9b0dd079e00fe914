/** Faults in the totals of stored bytes, and in the limits of vhosts and users. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const QUEUES = 'packages/broker/src/queues'
const LIMITS = 'packages/resources/src/limits'
const SIMULATION = 'test/sim/mirror.test.ts'

export const LIMIT_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('limits', `${QUEUES}/mirror/replica/replica.ts`, SIMULATION, {
    'a-replica-does-not-count-its-messages': ['messageLog.countFor(this.uid, bytes)', '', 'TOTALS-1'],
  }),
  ...faultsIn('limits', `${QUEUES}/directory/queue-parts.ts`, SIMULATION, {
    'a-promoted-replica-still-counts-as-a-replica': ['this.stored.onEvents(events)', '', 'TOTALS-2'],
  }),
  ...faultsIn('limits', `${LIMITS}/publish-meter.ts`, `${LIMITS}/publish-meter.test.ts`, {
    'a-new-publish-overtakes-the-waiting-ones': ['if (this.hasWaiters) return false', '', 'METER-2'],
  }),
  ...faultsIn('limits', `${LIMITS}/publish-meter.ts`, 'packages/mqtt/src/will-rates.test.ts', {
    'wills-never-refuse-a-connection': ['this.#forcedMessages += 1', '', 'METER-3'],
    'wills-lock-a-fleet-out': ['if (isFarAhead) return', '', 'METER-4'],
    'wills-delay-no-publish': ['this.count(1, bytes)', '', 'METER-3'],
  }),
  ...faultsIn('limits', `${LIMITS}/storage-quotas.ts`, 'packages/amqp/src/connection/storage-quota.test.ts', {
    'each-queue-of-a-fanout-gets-the-same-space': ['quota.here.admittedBytes += bytes', '', 'QUOTA-1'],
    'other-nodes-learn-of-growth-late': ['      this.#reportGrowth(quota)\n', '', 'QUOTA-3'],
  }),
]
