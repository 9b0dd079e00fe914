/** Faults that prove that the rules of the condition `second-event` can fail. Each lets a wait keep what it holds. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

function inFile(
  file: string,
  patches: Parameters<typeof faultsIn>[3],
  test = 'packages/sim/src/rules/waits.test.ts',
): readonly PlantedFault[] {
  return faultsIn('workloads/second-event', `packages/${file}`, test, patches)
}

export const WAIT_RULE_FAULTS: readonly PlantedFault[] = [
  ...inFile('session/src/connection-driver.ts', {
    'counts-a-closed-connection': ['this.client.leaveLimits()', '', 'FINISH-4'],
  }),
  ...inFile('broker/src/wait.ts', {
    'drops-a-message-with-its-node': ["if (outlastsNode) return 'absent'", '', 'WAITING-3'],
  }),
  ...inFile('broker/src/queues/leader/takeover/suspended-consumers.ts', {
    'waits-for-a-client-that-has-left': ['else departed.push(next)', '', 'SUSPENDED-4'],
  }),
  ...inFile('broker/src/queues/leader/expiry/lossless-expiry.ts', {
    'withholds-an-expired-batch': ['this.#hasBatch = true', '', 'EXPIRY-9'],
  }),
  ...inFile('broker/src/dead-letters/return-route.ts', {
    'expires-into-a-retry-queue': ['return visited.has(source.uid)', 'return false', 'EXPIRY-10'],
  }),
  ...inFile(
    'mqtt-state/src/delivery/retained-snapshots.ts',
    {
      'repeats-a-retained-value': ['serial >= stamp.serial', 'false', 'RETAINED-7'],
    },
    'test/sim/second-event.test.ts',
  ),
]
