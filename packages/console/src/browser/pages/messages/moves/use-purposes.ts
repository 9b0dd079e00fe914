/** The message operations that the queue's kind and the user's permissions allow. */
import { useRights } from '../../../state/permissions.ts'
import type { Queue } from '../../../state/api-types.ts'
import { keeperOf } from '../../../text/storage-queue-name.ts'
import type { Purpose } from './move-order.ts'

export function usePurposes({ vhost, name }: Queue): readonly Purpose[] {
  const keeper = keeperOf(name)
  const own = useRights('queues', vhost, name)
  const owners = useRights(keeper?.kind === 'dropped' ? 'queues' : 'exchanges', vhost, keeper?.owner)
  const owner = keeper?.owner ?? name
  // Restoring publishes through the default exchange, so it needs write permission on that exchange too.
  const all: readonly (readonly [Purpose, boolean])[] = [
    [
      { kind: 'restore', verb: 'Restore', owner },
      keeper?.kind === 'dropped' && owners.read && owners.write && owners.publish,
    ],
    [{ kind: 'send', verb: 'Send', owner }, keeper?.kind === 'delayed' && own.read && owners.write],
    [{ kind: 'move', verb: 'Move', owner }, own.read],
    [{ kind: 'delete', verb: keeper?.kind === 'delayed' ? 'Cancel' : 'Delete', owner }, own.read],
  ]
  return all.flatMap(([purpose, isAllowed]) => (isAllowed ? [purpose] : []))
}
