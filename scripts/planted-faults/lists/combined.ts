/** Faults that show only when features, leader changes and timing meet. The combined workload catches them. */
import type { PlantedFault } from '../planted-fault.ts'

export const COMBINED_FAULTS: readonly PlantedFault[] = [
  {
    name: 'combined/new-leader-asks-only-replicas-for-claims',
    file: 'packages/broker/src/queues/delivery-claims.ts',
    original: 'running && id !== nodeId)',
    faulty: 'running && queue.record.mirrors.includes(id))',
    test: 'test/sim/combined.test.ts',
  },
]
