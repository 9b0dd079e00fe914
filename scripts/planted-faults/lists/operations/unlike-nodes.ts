/** Faults in the handling of clocks and settings that differ between nodes. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

const QUEUES = 'packages/broker/src/queues'
const STREAMS = 'packages/storage/src/streams'
const TIMES_TEST = `${STREAMS}/log/chunk-times.test.ts`
const PEERS = 'packages/cluster/src/peers'

export const UNLIKE_NODE_FAULTS: readonly PlantedFault[] = [
  ...faultsIn('clocks', `${QUEUES}/remote/peers/lane-clock.ts`, `${QUEUES}/mirror/mirroring.test.ts`, {
    'measures-the-offset-once': ['this.#sentRound === this.#turn.round', 'this.#sentRound >= 0', 'CLOCK-2'],
  }),
  ...faultsIn('clocks', `${QUEUES}/deduplication/deduplication.ts`, `${QUEUES}/deduplication/deduplication.test.ts`, {
    'keeps-an-id-from-a-wrong-clock': ['time.nowMs + step.formerOffsetMs', 'time.wallMs', 'DEDUP-5'],
  }),
  ...faultsIn('clocks', `${QUEUES}/deduplication/deduplication.ts`, `${QUEUES}/deduplication/clock-setbacks.test.ts`, {
    'counts-an-id-from-a-wrong-clock-again': ['steps.find(hasLeftIdAhead) ?? ', '', 'DEDUP-5'],
  }),
  ...faultsIn('clocks', `${STREAMS}/log/log-writer.ts`, TIMES_TEST, {
    'hides-a-reversal-in-a-segment': [' || isFull || isReversal)', ' || isFull)', 'CHUNKTIME-1'],
  }),
  ...faultsIn('clocks', `${STREAMS}/upkeep/retention.ts`, TIMES_TEST, {
    'trusts-a-clock-that-is-behind': ['sinceMs > latestMs', 'false', 'CHUNKTIME-2'],
  }),
  ...faultsIn('settings', `${PEERS}/peer-settings.ts`, `${PEERS}/peer-settings.test.ts`, {
    'sends-heartbeats-by-its-own-ticktime': ['this.shortestMs = shortestMs', '', 'MIXED-1'],
    'forgets-longer-leases': ['Math.max(this.#ownLeasesEndMs, this.#peerLeasesEndMs)', '0', 'MIXED-3'],
  }),
  ...faultsIn('settings', 'packages/cluster/src/consensus/visibility/visibility.ts', `${PEERS}/peer-settings.test.ts`, {
    'holds-a-lease-by-its-own-ticktime': ['message.leaseMs ?? ', '', 'MIXED-2'],
  }),
]
