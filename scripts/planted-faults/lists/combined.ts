/** Faults that show only when features, leader changes and timing meet. */
import type { PlantedFault } from '../planted-fault.ts'

export const COMBINED_FAULTS: readonly PlantedFault[] = [
  {
    name: 'combined/new-leader-asks-only-replicas-for-claims',
    file: 'packages/broker/src/queues/delivery-claims.ts',
    original: 'running && id !== nodeId)',
    faulty: 'running && queue.record.mirrors.includes(id))',
    test: 'packages/amqp/src/channel/delivering/holders.test.ts',
  },
  {
    name: 'combined/delivers-a-group-before-it-is-replicated',
    file: 'packages/broker/src/queues/local/pump/delivery-notes.ts',
    original: 'reach.ceiling = 0',
    faulty: 'return',
    test: 'packages/amqp/src/channel/delivering/holders.test.ts',
  },
]
