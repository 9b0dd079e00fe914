/** Faults in content extensions, link credit, and the outcomes and transactions of AMQP 1.0. */
import type { PlantedFault } from '../planted-fault.ts'

const JMS_TEST = 'packages/amqp10/src/nodes/jms.test.ts'
const EXTENSION_TEST = 'packages/session/src/publishing/content-extension.test.ts'

export const AMQP10_FAULTS: readonly PlantedFault[] = [
  {
    name: 'amqp10/extension-reaches-an-amqp091-client',
    file: 'packages/amqp/src/channel/channel-writer.ts',
    original: 'contentFramesEnd(source, message.contentEnd)',
    faulty: 'message.contentEnd',
    test: EXTENSION_TEST,
  },
  {
    name: 'amqp10/credit-is-lost-in-a-failover',
    file: 'packages/session/src/consuming/consumer.ts',
    original: 'this.credit?.attach(undefined)\n    this.#onCancelled',
    faulty: 'this.credit?.set(0, undefined)\n    this.#onCancelled',
    test: 'packages/session/src/consuming/link-credit.test.ts',
  },
  {
    name: 'amqp10/accepted-before-the-confirm',
    file: 'packages/amqp10/src/deliveries/publishes.ts',
    original: 'link.published()',
    faulty: 'link.published()\n    this.confirmed(this.#lastSeqNo, false)',
    test: 'packages/amqp10/src/scenarios.test.ts',
  },
  {
    name: 'amqp10/annotations-are-lost-in-a-failover',
    file: 'packages/broker/src/queues/records/notes/annotation-notes.ts',
    original: 'this.#queue.note(NOTES.annotations + index, text)',
    faulty: 'this.#queue.notes.set(NOTES.annotations + index, text)',
    test: 'packages/amqp10/src/deliveries/modified-outcome.test.ts',
  },
  {
    name: 'amqp10/commit-settles-before-its-messages-are-safe',
    file: 'packages/session/src/publishing/transaction.ts',
    original: '    scope.begin()\n',
    faulty:
      '    for (const { tag, outcome } of this.#settlements.splice(0)) this.#deliveries.settle(tag, false, outcome)\n' +
      '    scope.begin()\n',
    test: JMS_TEST,
  },
]
