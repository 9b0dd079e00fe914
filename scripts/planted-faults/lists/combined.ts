/** Faults that show only when features, leader changes and timing meet. */
import { faultsIn, type PlantedFault } from '../planted-fault.ts'

const BACK = 'packages/queue/src/requeues/back-of-queue.ts'
const MACHINE_SETTINGS = 'packages/broker/src/queues/leader/pump/machine-settings.ts'
const FAILING_TEST = 'packages/amqp/src/channel/delivering/failing-messages.test.ts'

export const COMBINED_FAULTS: readonly PlantedFault[] = [
  {
    name: 'combined/new-leader-asks-only-replicas-for-claims',
    rules: ['CLAIM-1'],
    file: 'packages/broker/src/queues/directory/delivery-claims.ts',
    original: 'const peers = this.#runningPeers()',
    faulty: 'const peers = this.#runningPeers().filter(({ id }) => queue.record.mirrors.includes(id))',
    test: 'packages/amqp/src/channel/delivering/holders.test.ts',
  },
  {
    name: 'combined/handles-a-settlement-before-the-rest-of-its-claims',
    rules: ['PEERLANE-6'],
    file: 'packages/broker/src/queues/records/wire/peer-lane.ts',
    original: 'this.#unfinished !== undefined || !this.#scheduler.mayRun(this.#work)',
    faulty: 'false',
    test: 'packages/broker/src/queues/records/wire/peer-lane.test.ts',
  },
  {
    name: 'combined/claims-a-message-before-recalling-its-count',
    rules: ['RECALL-2'],
    file: 'packages/queue/src/lifecycle/delayed-messages.ts',
    original: 'this.#dependencies.returns.unrecalled?.recall(index)',
    faulty: '',
    test: 'packages/broker/src/queues/mirror/sliced-recall.test.ts',
  },
  {
    name: 'combined/locks-a-message-whose-claim-is-deferred',
    rules: ['CLAIMED-2'],
    file: 'packages/broker/src/queues/leader/consumer-registry.ts',
    original: 'this.#claimed?.applyIfDeferred(index)',
    faulty: '',
    test: 'packages/broker/src/queues/mirror/sliced-recall.test.ts',
  },
  {
    name: 'combined/resumes-a-holder-with-a-part-of-its-claims',
    rules: ['CLAIMED-3'],
    file: 'packages/broker/src/queues/leader/takeover/claimed-messages.ts',
    original: ' || this.#partialAnswerCount > 0',
    faulty: '',
    test: 'packages/broker/src/queues/mirror/sliced-recall.test.ts',
  },
  {
    name: 'combined/ignores-a-settlement-whose-claim-is-deferred',
    rules: ['CLAIMED-2'],
    file: 'packages/broker/src/queues/leader/consumer-registry.ts',
    original: 'this.#claimed?.settling(index)',
    faulty: '',
    test: 'packages/broker/src/queues/mirror/sliced-recall.test.ts',
  },
  {
    name: 'combined/delivers-a-group-before-it-is-replicated',
    rules: ['DELIVERY-6', 'CLAIM-6'],
    file: 'packages/broker/src/queues/leader/pump/delivery-notes.ts',
    original: 'reach.ceiling = 0',
    faulty: 'return',
    test: 'packages/amqp/src/channel/delivering/holders.test.ts',
  },
  {
    name: 'combined/selector-takes-a-held-group',
    rules: ['ORDER-4', 'SELECT-6'],
    file: 'packages/queue/src/order/group-order.ts',
    original: 'return group.holder === consumer',
    faulty: 'return true',
    test: 'packages/queue/src/selectors/selective-dispatch.test.ts',
  },
  {
    name: 'combined/jms-group-is-published-before-its-queue-has-groups',
    rules: ['ACTIVEMQ-3'],
    file: 'packages/session/src/topology/queue-order.ts',
    original: '    return queue.uid\n',
    faulty: '',
    test: 'packages/stomp/src/commands/activemq.test.ts',
  },
  {
    name: 'combined/group-holder-without-a-consumer-stays-open',
    rules: ['CLAIM-4'],
    file: 'packages/session/src/session-channel.ts',
    original: 'return this.#deliveries.unackedSources()',
    faulty: 'return this.#deliveries.unackedSources().filter(({ isRetired }) => !isRetired)',
    test: 'packages/amqp/src/channel/delivering/holders.test.ts',
  },
  {
    name: 'combined/group-holder-over-mqtt-claims-nothing',
    file: 'packages/mqtt-state/src/subscriptions.ts',
    original: 'client.broker.directory.claims.holders.add(this.#holder)',
    faulty: 'void 0',
    test: 'packages/mqtt/src/message-groups.test.ts',
  },
  ...faultsIn('combined/failing', BACK, 'test/sim/combined.test.ts', {
    'stays-at-the-head': ['this.#behind.set(index, this.#queue.lastIndex)', '', 'BACK-1', 'SIM-ORDER-11'],
  }),
  ...faultsIn('combined/failing', BACK, 'packages/queue/src/requeues/back-of-queue.test.ts', {
    'starves-lower-priorities': ['return this.#overtakes === OVERTAKES_MAX', 'return false', 'BACK-2'],
  }),
  ...faultsIn('combined/failing', MACHINE_SETTINGS, FAILING_TEST, {
    'reorders-for-a-single-active-consumer': [' || singleActiveConsumer || ', ' || ', 'RETURNS-3'],
  }),
  ...faultsIn('combined/failing', 'packages/broker/src/queues/leader/takeover/returns-recall.ts', FAILING_TEST, {
    'next-leader-forgets-the-failures': ['if (failing === 1) machine.returns.recallFailing(index)', '', 'RETURNS-3'],
  }),
]
