/** Faults in message selectors, topic subscriptions and client ids. */
import type { PlantedFault } from '../../planted-fault.ts'

const DISPATCH = 'packages/queue/src/selectors/selective-dispatch.ts'
const DISPATCH_TEST = 'packages/queue/src/selectors/selective-dispatch.test.ts'
const SUBSCRIPTIONS = 'packages/amqp10/src/nodes/subscriptions.ts'
const FRAMES_TEST = 'packages/amqp10/src/nodes/selectors.test.ts'
const SIMULATION = 'test/sim/combined.test.ts'

export const SELECTOR_FAULTS: readonly PlantedFault[] = [
  {
    name: 'selectors/requeue-behind-the-cursor-is-missed',
    file: 'packages/queue/src/order/arrival-order.ts',
    original: 'this.#requeues?.push(index)',
    faulty: '',
    test: 'packages/queue/src/selectors/selective-dispatch.test.ts',
  },
  {
    name: 'selectors/requeued-message-overtakes-skipped-ones',
    rules: ['SELECT-1', 'QUEUE-2'],
    file: 'packages/queue/src/order/quorum-order.ts',
    original: 'if (!this.#hasHadHigh) return super.scanLevels(deliveries)',
    faulty: '',
    test: DISPATCH_TEST,
  },
  {
    name: 'priorities/next-leader-ignores-strict-priorities',
    rules: ['QUEUE-2'],
    file: 'packages/broker/src/queues/leader/inheritance.ts',
    original: '(isStrict ? 0 : NORMAL_PRIORITY_MAX)',
    faulty: 'NORMAL_PRIORITY_MAX',
    test: 'packages/broker/src/queues/leader/inheritance.test.ts',
  },
  {
    name: 'selectors/match-is-delivered-beyond-the-watermark',
    rules: ['SELECT-5', 'QUEUE-8'],
    file: DISPATCH,
    original: "if (this.#isWithheld(consumer, index, ready.takenPriority)) return 'blocked'",
    faulty: '',
    test: 'packages/broker/src/queues/leader/selectors.test.ts',
  },
  {
    name: 'selectors/delivery-above-the-lowered-watermark-is-not-recorded',
    rules: ['DELIVERY-3'],
    file: 'packages/queue/src/queue-machine.ts',
    original: 'if (index <= reach.lowest) return',
    faulty: 'if (index > 0) return',
    test: 'packages/broker/src/queues/leader/selectors.test.ts',
  },
  {
    name: 'selectors/takes-the-first-message-instead-of-the-match',
    file: DISPATCH,
    original: 'else ready.pull(index)',
    faulty: 'else ready.take()',
    test: SIMULATION,
  },
  {
    name: 'selectors/search-ignores-its-budget',
    file: DISPATCH,
    original: '} while (this.#budget > floor)',
    faulty: '} while (true)',
    test: DISPATCH_TEST,
  },
  {
    name: 'selectors/subscription-stores-excluded-messages',
    file: 'packages/broker/src/queues/leader/admission.ts',
    original: 'this.#filter !== undefined && !this.#filter.accepts(message)',
    faulty: 'false',
    test: FRAMES_TEST,
  },
  {
    name: 'selectors/joining-skips-the-topic-permission',
    file: SUBSCRIPTIONS,
    original: 'else if (isDurable) joinAlone()',
    faulty: 'else if (isDurable) consume(link, { queue, source: link.attach.source, selection: ALL_MESSAGES })',
    test: FRAMES_TEST,
  },
  {
    name: 'selectors/refused-unsubscribe-succeeds',
    file: SUBSCRIPTIONS,
    original: 'if (!isQueueGone(error)) link.refused(error)',
    faulty: '',
    test: FRAMES_TEST,
  },
  {
    name: 'selectors/client-id-is-not-unique',
    file: 'packages/resources/src/limits/connection-limiter.ts',
    original: "if (scope.kind === 'client') return 1",
    faulty: "if (scope.kind === 'client') return 2",
    test: FRAMES_TEST,
  },
]
