/** Faults in transactional messages. */
import type { PlantedFault } from '../planted-fault.ts'

const SIMULATION = 'test/sim/transactional.test.ts'
const FOLDER = 'packages/broker/src/transactions'

export const TRANSACTIONAL_FAULTS: readonly PlantedFault[] = [
  {
    name: 'transactional/confirms-a-contrary-decision',
    file: `${FOLDER}/transaction-table.ts`,
    original: "first === outcome ? 'duplicate' : 'refused'",
    faulty: "'duplicate'",
    test: SIMULATION,
  },
  {
    name: 'transactional/drops-a-late-message',
    file: `${FOLDER}/transaction-table.ts`,
    original: 'if (outcome === undefined) this.#release(index, known)',
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'transactional/routes-again-after-a-failover',
    file: `${FOLDER}/releaser.ts`,
    original: 'queue.note(plan.key, plan.text)',
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'transactional/forgets-a-refused-message',
    file: `${FOLDER}/target-feed.ts`,
    original: 'if (isSafe) confirmed.add(planned)',
    faulty: 'if (isSafe || !hasFailed) confirmed.add(planned)',
    test: SIMULATION,
  },
  {
    name: 'transactional/queue-takes-a-repetition',
    file: 'packages/broker/src/queues/local/admission.ts',
    original: "if (this.#sequences.isDuplicate(message)) return 'duplicate'",
    faulty: '',
    test: SIMULATION,
  },
  {
    name: 'transactional/stream-takes-a-repetition',
    file: `${FOLDER}/target-feed.ts`,
    original: 'INTERNAL_PUBLISHERS.transactions + sender,',
    faulty: "INTERNAL_PUBLISHERS.transactions + sender + '.' + queue.epoch,",
    test: SIMULATION,
  },
  {
    name: 'transactional/sends-before-the-plan-is-safe',
    file: `${FOLDER}/releaser.ts`,
    original: 'this.#planned += plan.left\n    }\n    const',
    faulty:
      'this.#planned += plan.left\n      this.#endRound(true, [], [])\n      this.#isBusy = true\n    }\n    const',
    test: SIMULATION,
  },
]
