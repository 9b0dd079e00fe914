/** The last step of a node's rename, which follows its first start under the new name. */
import type { MetadataService } from '@warren/cluster'
import type { Log, NodeName } from '@warren/kernel'

/** Updates the cluster's record of this node after a rename. */
export function takeOwnName(service: MetadataService, name: NodeName, log: Log): void {
  const { self: id } = service.status()
  const record = service.current.member(id)
  if (record === undefined || record.name === name) return
  service.propose({ kind: 'renameMember', id, name }, (outcome) => {
    if (outcome.ok) log.info('node name updated in the cluster metadata', { from: record.name, to: name })
    // The next start retries.
    else log.error('node name not updated in the cluster metadata', { old: record.name, reason: outcome.error })
  })
}
