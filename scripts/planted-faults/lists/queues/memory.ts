/** Faults that each let a client take memory outside the node's account, or keep it. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const LIMITS = 'packages/amqp/src/connection/memory.test.ts'
const DEAD_LETTERS = 'packages/broker/src/dead-letters/dead-letter-contents.test.ts'
const STOMP = 'packages/stomp/src/scenarios.test.ts'
const AMQP_1_0 = 'packages/amqp10/src/scenarios.test.ts'
const VHOST_ALARM = 'packages/amqp/src/connection/vhost-alarm.test.ts'
const WORKERS = 'packages/session/src/transport/busy-workers.test.ts'
const FAN_OUT = 'packages/streams/src/access/stream-fan-out.test.ts'
const LARGE_MESSAGES = 'packages/stream-protocol/src/streams/large-messages.test.ts'
const ALARM_SPREAD = 'packages/server/src/application/alarm-spread.test.ts'

export const MEMORY_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('memory', 'packages/resources/src/memory/vhost-memory.ts', 'packages/mqtt/src/memory.test.ts', {
    'one-vhost-locks-out-the-others': [
      'if (this.#node.vhostCount <= 1) return share.limitBytes',
      'return share.limitBytes',
    ],
  }),
  ...faultsIn('memory', 'packages/session/src/node/alarms.ts', VHOST_ALARM, {
    'vhost-alarm-blocks-every-vhost': ['this.#reasonsByVhost.get(vhost)', '[...this.#reasonsByVhost.values()][0]'],
  }),
  ...faultsIn('memory', 'packages/server/src/application/resource-monitor.ts', ALARM_SPREAD, {
    'vhost-alarm-stays-on-its-node': ['({ vhostAlarms = [] }) => vhostAlarms', '() => []'],
  }),
  ...faultsIn('memory', 'packages/session/src/transport/memory-guard.ts', LIMITS, {
    'reads-all-partial-messages': ['!mustWait || waiting.has(connection)', 'true'],
    'gives-no-turn': ['isFull && line.turn !== undefined', 'isFull'],
  }),
  ...faultsIn('memory', 'packages/session/src/transport/memory-guard.ts', WORKERS, {
    'worker-is-closed-during-a-short-job': ['stalledMs >= READER_STALL_MS', 'stalledMs >= STALL_MS', 'GUARD-3'],
    'worker-is-closed-without-need': ['hadWaiters || pool.isMemoryNeeded', 'true', 'GUARD-3'],
  }),
  ...faultsIn('memory', 'packages/session/src/transport/outbox.ts', WORKERS, {
    'worker-gets-more-than-its-part': [
      'OUTBOX_BYTES_MAX : this.#pool.aheadBytes',
      'OUTBOX_BYTES_MAX : OUTBOX_BYTES_MAX',
      'GUARD-7',
    ],
    'stalled-subscribers-stop-readers': ['this.#pool.mayExceedReserve(this)', 'false', 'GUARD-10'],
    'idle-worker-waits-for-busy-ones': ['isIdle && this.#pool.hasIdleReserve', 'false', 'GUARD-7'],
  }),
  ...faultsIn('memory', 'packages/broker/src/queues/remote/peers/client/remote-consumer.ts', STOMP, {
    'remote-queue-ignores-a-busy-worker': ['this.#sink.windowBytes?.(this.#lastBytes)', 'undefined', 'GUARD-7'],
    'closed-window-never-opens': ['this.#stash.length > 0 || this.#windowBytes === 0', 'this.#stash.length > 0'],
  }),
  ...faultsIn('memory', 'packages/streams/src/access/copy-window.ts', FAN_OUT, {
    'stream-copies-are-not-paced': ['this.#usedBytes + bytes > this.#sizeBytes()', 'false', 'COPIES-1'],
    'first-stream-copy-needs-the-window': ['message.sentCopies === 0 ? 0 : ', '', 'COPIES-2'],
  }),
  ...faultsIn('memory', 'packages/streams/src/access/paced-sender.ts', FAN_OUT, {
    'stalled-stream-keeps-the-window': ['else this.#leaveWindow()', '', 'COPIES-3'],
    'small-batch-overtakes-a-copy': ['undefined && this.#waiting.length === 0)', 'undefined)', 'PRODUCER-1'],
  }),
  ...faultsIn('memory', 'packages/streams/src/access/producer-pool.ts', FAN_OUT, {
    'stream-gets-the-previous-message': [' || this.#last.serial !== message.serial', '', 'PRODUCER-8'],
  }),
  ...faultsIn('memory', 'packages/streams/src/access/large-reads.ts', LARGE_MESSAGES, {
    'all-readers-load-large-chunks': ['this.#turns.size === 0 ||', 'true ||', 'LARGEREAD-1'],
  }),
  ...faultsIn('memory', 'packages/session/src/streams/stream-publisher.ts', LARGE_MESSAGES, {
    'each-stream-publisher-passes-the-gate': [
      'gate !== undefined && isTransitFull(host.account)',
      'false',
      'TRANSIT-2',
    ],
  }),
  ...faultsIn('memory', 'packages/streams/src/consuming/message-cursor.ts', LARGE_MESSAGES, {
    'waiting-consumer-keeps-its-turn': ['this.#reader.finishBatch()', '', 'LARGEREAD-2'],
  }),
  ...faultsIn('memory', 'packages/session/src/session.ts', STOMP, {
    'transaction-ignores-the-alarm': [
      "if (this.holdsPublishes() && lease.use === 'transaction') this.#blockedBytes += bytes",
      '',
    ],
  }),
  ...faultsIn('memory', 'packages/session/src/transport/outbox.ts', STOMP, {
    'output-has-no-total': ["this.#pool.pressure !== 'none'", 'false'],
  }),
  ...faultsIn('memory', 'packages/stomp/src/messages/message-writer.ts', STOMP, {
    'stomp-copies-each-body': ['bodyBytes >= STABLE_CONTENT_BYTES_MIN', 'false'],
  }),
  ...faultsIn('memory', 'packages/amqp10/src/deliveries/split-message.ts', AMQP_1_0, {
    'amqp10-copies-each-body': ['source === this.#stable ? view : this.#copies.of(view)', 'Buffer.from(view)'],
  }),
  ...faultsIn('memory', 'packages/session/src/consuming/deliveries.ts', AMQP_1_0, {
    'unacknowledged-deliveries-have-no-limit': [
      "capacity && this.#account.hasFairShare('unacknowledged')",
      'capacity && false',
    ],
  }),
  ...faultsIn('memory', 'packages/session/src/consuming/consumers.ts', LIMITS, {
    'consumers-are-free': ['scope.host.takeSubscription(bytesOf(consumer))', 'scope.host.takeSubscription(0)'],
  }),
  ...faultsIn('memory', 'packages/session/src/publishing/transaction.ts', LIMITS, {
    'targets-are-free': ['const TARGET_BYTES = 24', 'const TARGET_BYTES = 0'],
  }),
  ...faultsIn('memory', 'packages/model/src/memory/definition-bytes.ts', LIMITS, {
    'declared-selectors-are-free': ['compiledSelectorBytes(queue.arguments)', '0'],
  }),
  ...faultsIn('memory', 'packages/broker/src/dead-letters/dead-letter-contents.ts', DEAD_LETTERS, {
    'all-queues-copy-at-once': ["this.#account.gateIfFull('copies')", 'undefined'],
  }),
]
