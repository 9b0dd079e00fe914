/** Faults that prove that each of the four rules can fail. None of them loses a confirmed message. */
import { faultsIn, type PlantedFault } from '../../planted-fault.ts'

function inSession(file: string, patches: Parameters<typeof faultsIn>[3]): readonly PlantedFault[] {
  return faultsIn('workloads/service', `packages/session/src/${file}`, 'test/sim/service.test.ts', patches)
}

export const SERVICE_RULE_FAULTS: readonly PlantedFault[] = [
  ...inSession('consuming/failover.ts', {
    'cancels-the-consumer-of-a-stalled-node': ["servesAlone ? 'retry' : 'awaitReturn'", "'cancel'", 'SIM-SERVED-1'],
    'never-resumes-a-consumer': ['timers.after(SLOW_RETRY_MS, proceed)', '', 'SIM-SERVED-2'],
  }),
  ...inSession('own-absence.ts', {
    'keeps-the-owner-of-a-replaced-queue': ['if (this.#isAbsent) this.#lost.add(connection)', '', 'SIM-FENCED-1'],
  }),
  ...inSession('connection-driver.ts', {
    'close-timeout-includes-the-rate-limit': ['hasProgressed || mayWait', 'false', 'SIM-CLOSE-1'],
  }),
  ...inSession('vhost-pressure.ts', {
    'blocks-for-idle-consumers': [
      '{ vhost, bytes: memoryBytes, messageBytes }',
      '{ vhost, bytes: memoryBytes, messageBytes: memoryBytes }',
      'SIM-RETURN-1',
    ],
  }),
  ...inSession('route-sweeper.ts', {
    'routes-keep-deleted-queues': [
      'for (const routes of sharedRoutes.values()) routes.queuesDeleted()',
      '',
      'SIM-RETURN-3',
    ],
  }),
]
