/** Faults in dead-lettering. */
import type { PlantedFault } from '../planted-fault.ts'

export const DEAD_LETTER_FAULTS: readonly PlantedFault[] = [
  {
    name: 'dead-letter/drops-a-message-that-its-target-refused',
    file: 'packages/broker/src/dead-letters/dead-letter-writer.ts',
    original: 'if (!isSafe) this.#repeat(dead, reached)',
    faulty: 'if (!isSafe) this.#leave(dead)',
    test: 'packages/broker/src/queues/local/queue-arguments.test.ts',
  },
  {
    name: 'dead-letter/repeats-to-targets-that-have-the-message',
    file: 'packages/broker/src/dead-letters/dead-letter-writer.ts',
    original: '!reached.includes(queue.uid) && ',
    faulty: '',
    test: 'packages/broker/src/dead-letters/dead-letter-writer.test.ts',
  },
  {
    name: 'dead-letter/overtakes-a-refused-message',
    file: 'packages/broker/src/dead-letters/refused-sources.ts',
    original: 'isOvertaking(message: MessageRef, nowMs: number): boolean {',
    faulty: 'isOvertaking(message: MessageRef, nowMs: number): boolean { return false;',
    test: 'packages/broker/src/dead-letters/dead-letter-writer.test.ts',
  },
  {
    name: 'dead-letter/drops-an-unroutable-message-despite-retention',
    file: 'packages/broker/src/dead-letters/dead-letter-writer.ts',
    original: 'this.#retain(dead)\n',
    faulty: 'this.#leave(dead)\n',
    test: 'packages/broker/src/dead-letters/dead-letter-writer.test.ts',
  },
  {
    name: 'dead-letter/counts-deaths-before-a-republish-as-a-cycle',
    file: 'packages/broker/src/dead-letters/death-record.ts',
    original: 'deaths.value.slice(0, recentDeaths)',
    faulty: 'deaths.value',
    test: 'packages/broker/src/dead-letters/dead-letter-writer.test.ts',
  },
  {
    name: 'dead-letter/takes-a-rejection-for-a-cycle',
    file: 'packages/broker/src/dead-letters/death-record.ts',
    original: " || isText(death.value, 'reason', 'rejected')) return false",
    faulty: ') return false',
    test: 'packages/broker/src/dead-letters/dead-letter.test.ts',
  },
  {
    name: 'dead-letter/full-target-dead-letters-each-retry',
    file: 'packages/broker/src/queues/local/local-queue.ts',
    original: "this.#refusesNext && (message.isDeadLetter || message.isCommitted) ? 'taken' : admittance",
    faulty: 'admittance',
    test: 'packages/broker/src/queues/local/queue-arguments.test.ts',
  },
  {
    name: 'dead-letter/forgets-blocked-messages-at-a-leader-change',
    file: 'packages/broker/src/dead-letters/dead-letter-writer.ts',
    original: 'this.#notes.add(messages)',
    faulty: '',
    test: 'packages/broker/src/queues/notes/dead-letter-notes.test.ts',
  },
  {
    name: 'dead-letter/does-not-record-unanswered-messages',
    file: 'packages/queue/src/lifecycle/endings.ts',
    original: ', ...published()]',
    faulty: ']',
    test: 'packages/broker/src/queues/notes/dead-letter-notes.test.ts',
  },
  {
    name: 'dead-letter/replays-blocked-messages-out-of-order',
    file: 'packages/broker/src/queues/notes/dead-letter-notes.ts',
    original: 'this.#inherited.sort((a, b) => b - a)',
    faulty: '',
    test: 'packages/broker/src/queues/notes/dead-letter-notes.test.ts',
  },
  {
    name: 'dead-letter/replays-a-note-of-a-lost-history',
    file: 'packages/broker/src/queues/notes/dead-letter-notes.ts',
    original: 'if (isOfLostHistory(text, record))',
    faulty: 'if (false)',
    test: 'packages/broker/src/queues/notes/dead-letter-notes.test.ts',
  },
  {
    name: 'dead-letter/restarts-the-delivery-count-at-a-leader-change',
    file: 'packages/broker/src/queues/notes/return-notes.ts',
    original: 'machine.returns.recall(index, returns)',
    faulty: '',
    test: 'packages/broker/src/queues/notes/dead-letter-notes.test.ts',
  },
]
