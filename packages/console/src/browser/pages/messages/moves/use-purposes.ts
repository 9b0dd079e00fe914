/** The message operations that the queue's kind and the user's permissions allow. */

import type { Queue } from '../../../state/api-types.ts'
import { usePermissions } from '../../../state/permissions.ts'
import { parseStorageQueue } from '../../../text/storage-queue-name.ts'
import type { Purpose } from './move-order.ts'

export function usePurposes({ vhost, name }: Queue): readonly Purpose[] {
  const storage = parseStorageQueue(name)
  const own = usePermissions('queues', vhost, name)
  const owners = usePermissions(storage?.kind === 'dropped' ? 'queues' : 'exchanges', vhost, storage?.owner)
  const owner = storage?.owner ?? name
  // Restoring publishes through the default exchange, so it needs write permission on that exchange too.
  const all: readonly (readonly [Purpose, boolean])[] = [
    [
      { kind: 'restore', verb: 'Restore', owner },
      storage?.kind === 'dropped' && owners.read && owners.write && owners.publish,
    ],
    [{ kind: 'send', verb: 'Send', owner }, storage?.kind === 'delayed' && own.read && owners.write],
    [{ kind: 'move', verb: 'Move', owner }, own.read],
    [{ kind: 'delete', verb: storage?.kind === 'delayed' ? 'Cancel' : 'Delete', owner }, own.read],
  ]
  return all.flatMap(([purpose, isAllowed]) => (isAllowed ? [purpose] : []))
}
