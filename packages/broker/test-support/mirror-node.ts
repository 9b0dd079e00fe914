/** A `MirrorRegistry` with the real table and transitions of roles, on a node that leads no queue and has no clients. */
import { fake } from '@warren/fakes'
import { MirrorRegistry } from '../src/queues/directory/roles/mirror-registry.ts'
import { QueueRoles } from '../src/queues/directory/roles/queue-roles.ts'
import { RoleTable } from '../src/queues/directory/roles/role-table.ts'

type RegistryOptions = ConstructorParameters<typeof MirrorRegistry>[0]

export function mirrorNode(options: Omit<RegistryOptions, 'table' | 'leadership' | 'roles'>) {
  const table = new RoleTable()
  const leadership = { isAnnounced: true, covers: () => false }
  const registry = new MirrorRegistry({ ...options, table, leadership, roles: () => roles })
  const { nodeId, metadata, messageLog, turn, clock, timers, log, openLane } = options
  const roles: QueueRoles = new QueueRoles({
    nodeId,
    metadata,
    messageLog,
    turn,
    clock,
    timers,
    log,
    table,
    mirrors: registry,
    leadership: fake(leadership),
    links: fake({ openLane }),
    resendBuffers: fake({ releaseDeleted() {}, forget() {} }),
    local: fake({}),
    dormant: fake({ canStayDormant: () => false, deleted() {} }),
    remote: fake({ update() {}, forget() {} }),
    unclaimed: fake({ claim: () => undefined, releaseIfStray() {}, release() {} }),
  })
  return { table, registry, roles }
}
