/** Faults in runs of deliveries and acknowledgements, and in direct writes to a client's socket. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const AREA = 'deliveries'
const RUNS = 'packages/amqp/src/channel/delivering/runs.test.ts'
const DISPATCHER = 'packages/queue/src/dispatcher.test.ts'
const OUTBOX = 'packages/session/src/transport/outbox.test.ts'

export const DELIVERY_FAULTS: readonly PlantedFault[] = [
  ...faultsIn(AREA, 'packages/session/src/transport/outbox.ts', OUTBOX, {
    'direct-write-overtakes': ['if (queuedBytes > 0) return false', '', 'OUTBOX-1'],
    'direct-write-forgets-deliveries': ['if (this.#wasCongested) return false', '', 'OUTBOX-2'],
    'direct-writes-have-no-limit': ['this.#directBytes < DIRECT_BYTES_MAX', 'true', 'OUTBOX-3'],
  }),
  ...faultsIn(AREA, 'packages/session/src/transport/outbox-pool.ts', OUTBOX, {
    'direct-write-forgets-waiters': ['this.waiters.size > 0 || this.exceeding', 'this.exceeding', 'OUTBOX-2'],
  }),
  ...faultsIn(AREA, 'packages/queue/src/lifecycle/endings.ts', DISPATCHER, {
    'rejection-takes-the-run-along': ["if (!isAcknowledged) this.#reportRun('acknowledged')", '', 'ENDINGS-1'],
    'run-overflows': [' || this.#run.isFull', '', 'ENDINGS-1'],
  }),
  ...faultsIn(AREA, 'packages/codec/src/methods/settlement.ts', RUNS, {
    'run-takes-any-tag': ['readU64(buffer, at + 11) === tag', 'true', 'ACKRUN-1'],
    'run-takes-another-channel': ['readU16(buffer, at + 1) === channel', 'true', 'ACKRUN-1'],
    'run-takes-a-multiple-ack': ['buffer[at + 19] === 0', 'true', 'ACKRUN-1'],
  }),
  ...faultsIn(AREA, 'packages/session/src/consuming/unacked.ts', RUNS, {
    'run-crosses-queues': ['sources[slot] !== source', 'sources[slot] === HOLE', 'ACKRUN-1'],
    'run-skips-a-tag': ['hasDenseTags && ', 'false && ', 'ACKRUN-1'],
  }),
  ...faultsIn(AREA, 'packages/amqp/src/channel/channel.ts', RUNS, {
    'run-passes-blocked-publishes': [' && !isOvertaking', '', 'ALARM-2'],
  }),
]
