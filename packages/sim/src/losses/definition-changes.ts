/**
 * Changes of users, permissions, vhosts and bindings on the sides of a fork. No two of them concern the same object.
 *
 * SIM-LOSS-3 Once the sides have merged, the confirmed changes of each side hold, so revoked access stays revoked.
 */
import { EMPTY_TABLE } from '@warren/codec'
import type { ExchangeName, RoutingKey, UserName, VhostName } from '@warren/kernel'
import type { BindingRecord, Command, Metadata } from '@warren/model'
import type { SimBroker } from '../cluster/sim-broker.ts'
import type { World } from '../world/world.ts'
import { LOSS_VHOST, type ProbeQueue } from './probe-queues.ts'

interface Change {
  /** The commands that create the object before the fork. */
  readonly setUp: readonly Command[]
  readonly command: Command
  readonly holds: (metadata: Metadata) => boolean
}

export class DefinitionChanges {
  readonly #world: World
  readonly #unused: Set<Change>
  readonly #confirmed: Change[] = []

  constructor(world: World, queues: readonly ProbeQueue[], suffix: number) {
    const bindings = queues.filter(({ isLate }) => !isLate).map(bindingTo)
    this.#world = world
    this.#unused = new Set([...revocations(suffix), ...bindings.slice(0, 1)].filter(() => world.chance(0.5)))
  }

  get setUp(): readonly Command[] {
    return [...this.#unused].flatMap(({ setUp }) => setUp)
  }

  /** Proposes some of the changes that no side has made yet. */
  makeOn({ id, service }: SimBroker): void {
    for (const change of this.#unused) {
      if (this.#world.chance(0.3)) continue
      this.#unused.delete(change)
      service.propose(change.command, ({ ok }) => {
        this.#world.note('change', id, change.command.kind, ok)
        if (ok) this.#confirmed.push(change)
      })
    }
  }

  problems(metadata: Metadata): readonly string[] {
    const undone = this.#confirmed.filter(({ holds }) => !holds(metadata))
    return undone.map(({ command }) => `SIM-LOSS-3: the merge has undone ${JSON.stringify(command)}`)
  }
}

export function permissionFor(user: UserName, vhost = LOSS_VHOST): Command {
  return { kind: 'setPermissions', user, vhost, configure: '.*', write: '.*', read: '.*' }
}

function revocations(suffix: number): readonly Change[] {
  const userName = (role: string): UserName => `${role}${suffix}` as UserName
  const [leaver, app, reader] = [userName('leaver'), userName('app'), userName('reader')]
  const [tenant, closed] = [userName('tenant'), `closed${suffix}` as VhostName]
  const add = (name: UserName): Command => ({ kind: 'addUser', name, passwordHash: 'leaked', tags: [] })
  return [
    {
      setUp: [add(leaver)],
      command: { kind: 'deleteUser', name: leaver },
      holds: (metadata) => metadata.user(leaver) === undefined,
    },
    {
      setUp: [add(app)],
      command: { kind: 'changePassword', name: app, passwordHash: 'fresh' },
      holds: (metadata) => metadata.user(app)?.passwordHash === 'fresh',
    },
    {
      setUp: [add(reader), permissionFor(reader)],
      command: { kind: 'clearPermissions', user: reader, vhost: LOSS_VHOST },
      holds: (metadata) => metadata.permission(reader, LOSS_VHOST) === undefined,
    },
    {
      setUp: [
        add(tenant),
        { kind: 'addVhost', name: closed, description: '', tags: [] },
        permissionFor(tenant, closed),
      ],
      command: { kind: 'deleteVhost', name: closed },
      holds: (metadata) => metadata.permission(tenant, closed) === undefined,
    },
  ]
}

function bindingTo({ name }: ProbeQueue): Change {
  const binding: BindingRecord = {
    vhost: LOSS_VHOST,
    source: 'amq.direct' as ExchangeName,
    destination: { kind: 'queue', name },
    routingKey: 'added' as RoutingKey,
    arguments: EMPTY_TABLE,
  }
  return { setUp: [], command: { kind: 'bind', ...binding }, holds: (metadata) => metadata.hasBinding(binding) }
}
