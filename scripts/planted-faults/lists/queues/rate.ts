/** Faults that each let a queue deliver more than its rate limit allows. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const SIMULATION = 'test/sim/rate.test.ts'
const QUEUES = 'packages/broker/src/queues/leader/pump/rate-limit.test.ts'

export const RATE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('rate', 'packages/broker/src/queues/leader/takeover/inherited-rate.ts', SIMULATION, {
    'a-new-leader-has-a-new-burst': ['if (epoch > 1)', 'if (epoch < 0)', 'RATE-3'],
  }),
  ...faultsIn('rate', 'packages/queue/src/dispatcher.ts', SIMULATION, {
    'a-redelivery-is-free': ['      rate?.take()', '      if (!isRedelivered) rate?.take()', 'RATE-1'],
  }),
  ...faultsIn('rate', 'packages/queue/src/dispatcher.ts', QUEUES, {
    'a-get-is-free': ['queue.rate?.take()', ''],
  }),
  ...faultsIn('rate', 'packages/broker/src/queues/leader/pump/queue-pump.ts', QUEUES, {
    'sleep-refills-the-bucket': [' && !isRefilling', '', 'RATE-4'],
  }),
]
