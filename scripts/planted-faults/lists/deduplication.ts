/** Faults in deduplication. Most of them discard a confirmed retry whose first attempt was never stored. */
import type { PlantedFault } from '../planted-fault.ts'

export const DEDUPLICATION_FAULTS: readonly PlantedFault[] = [
  {
    name: 'deduplication/mirror-stores-an-id-before-its-message',
    rules: ['DEDUP-1', 'REPLICA-5'],
    file: 'packages/broker/src/queues/mirror/replica/replica.ts',
    original: 'this.#withheldIds.withhold(leaderNotes, missing, this)',
    faulty: 'leaderNotes',
    test: 'packages/broker/src/queues/deduplication/failover.test.ts',
  },
  {
    name: 'deduplication/mirror-withholds-the-id-of-a-settled-message',
    rules: ['REPLICA-5'],
    file: 'packages/broker/src/queues/deduplication/withheld-ids.ts',
    original: ' || hasValidId(mirror, note[0], id)',
    faulty: '',
    test: 'packages/broker/src/queues/deduplication/failover.test.ts',
  },
  {
    name: 'deduplication/keeps-an-id-whose-message-was-lost',
    rules: ['DEDUP-1'],
    file: 'packages/broker/src/queues/deduplication/remembered-ids.ts',
    original: '(index > lastIndex && !isSure) || ',
    faulty: '',
    test: 'packages/broker/src/queues/deduplication/deduplication.test.ts',
  },
  {
    name: 'deduplication/keeps-a-transient-id-after-a-restart',
    rules: ['DEDUP-2'],
    file: 'packages/broker/src/queues/deduplication/remembered-ids.ts',
    original: ' || (isRestart && isTransient)',
    faulty: '',
    test: 'packages/broker/src/queues/deduplication/retry.test.ts',
  },
  {
    name: 'deduplication/keeps-ids-after-a-purge',
    rules: ['DEDUP-4'],
    file: 'packages/broker/src/queues/deduplication/remembered-ids.ts',
    original: ' && index > this.#voidTo)',
    faulty: ')',
    test: 'packages/broker/src/queues/deduplication/deduplication.test.ts',
  },
  {
    name: 'deduplication/records-the-id-of-a-refused-publish',
    file: 'packages/broker/src/queues/leader/admission.ts',
    original: "if (admittance !== 'taken') this.#deduplication.refused()",
    faulty: "if (admittance !== 'taken') this.#deduplication.note()",
    test: 'packages/broker/src/queues/deduplication/retry.test.ts',
  },
  {
    name: 'deduplication/confirms-a-duplicate-before-the-original-is-synced',
    file: 'packages/broker/src/queues/leader/local-publisher.ts',
    original: 'if (persistent && queue.isDurable && appendedSequence > durableSequence) last = appendedSequence',
    faulty: '',
    test: 'packages/broker/src/queues/deduplication/deduplication.test.ts',
  },
  {
    name: 'deduplication/discards-a-dead-letter-as-a-duplicate',
    file: 'packages/broker/src/queues/deduplication/deduplication.ts',
    original: ' || isDeadLetteredOrMoved(headers.value)',
    faulty: '',
    test: 'packages/broker/src/queues/deduplication/deduplication.test.ts',
  },
]
