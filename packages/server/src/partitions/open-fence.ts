/** The fence of an application: what it asks the cluster when the process did not run for a while. */
import type { LocalMember, MetadataService } from '@warren/cluster'
import type { Config } from '@warren/config'
import type { Log } from '@warren/kernel'
import { Fence, NODE_CLOCK } from '@warren/platform'

/** After a freeze the others are dialled again, and heard, within this time. */
const HEARD_MS = 3_000

export interface FenceOptions {
  readonly self: LocalMember
  readonly config: Config
  readonly log: Log
}

/** Half of the time after which the others declare a silent node down. */
export function openFence(metadata: MetadataService, { self, config, log }: FenceOptions): Fence {
  return new Fence({
    clocks: [() => performance.now(), () => Date.now()],
    staleMs: (config.netTicktimeSeconds * 1000) / 2,
    mayServe: () => metadata.mayServe(NODE_CLOCK.nowMs()),
    verify: () =>
      new Promise((resolve) => {
        metadata.barrier((error) => {
          const record = metadata.metadata.member(self.id)
          const isWhoItWas = record?.running === true && record.incarnation === self.incarnation
          if (error === undefined) resolve(isWhoItWas)
          else setTimeout(() => resolve(isWhoItWas && metadata.status().servesAlone), HEARD_MS) // Where nobody can be asked.
        })
      }),
    log: log.scope('cluster'),
  })
}
