/**
 * A member can be removed while the cluster's old feature flags are still disabled. Without warren_0.5.0, that removal
 * deletes a queue's standby replica instead of restoring the queue from it.
 */

import type { Metadata, QueueRecord } from '@warren/model'

const FLAG = 'warren_0.5.0'
/** No operator can enable the flag meanwhile, because the nodes wait for the member that is to be removed. */
export const RESTORE_ADVICE = `A restore from that copy needs the feature flag ${FLAG}, which the nodes enable when that node has started with this release.`

/** Of the queues that a removal deletes or leaves incomplete, those that would also lose their standby replica. */
export function unrestorableCopies(metadata: Metadata, queues: readonly QueueRecord[]): readonly QueueRecord[] {
  return metadata.featureFlags.has(FLAG) ? [] : queues.filter(({ standby }) => standby !== undefined)
}
